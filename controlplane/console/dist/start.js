import{n as e}from"./rolldown-runtime.js";import{F,Nt as S,R,Z as i,at as a,ct as o,g as s,gn as t,hn as n,n as u,nn as d,p as ee,tt as f}from"./libraries.js";import{At as p,B as te,Dn as ne,E,En as re,Et as h,Ft as g,I as ie,It as _,Kt as ae,Mn as v,Nt as y,On as b,Ot as x,P,Pt as C,Sn as oe,T as se,Yt as ce,_ as le,_t as ue,bt as de,et as w,gn as et,i as tt,mn as nt,q as rt,qt as T,rn as m,tn as D,vn as O,xn as k,xt as it,y as at,yt as A,z as ot}from"./common.js";import{a as j,c,i as N,l,n as st,o as r,r as ct,s as I,t as L,u as lt}from"./endpoints.js";import{i as ut,n as dt,o as M,t as en}from"./connect.js";import{t as tn}from"./DropNotices.js";import{t as z}from"./endpoints2.js";import{n as nn,t as rn}from"./RefusalMend.js";import{t as an}from"./NoAddressNotice.js";import{o as B,t as on}from"./Payload.js";import{t as sn}from"./clients2.js";import{n as cn}from"./reads2.js";import{i as ln}from"./sdk.js";var V=e(t(),1),un=300;function H(e,t){let n={id:(e.lines.at(-1)?.id??0)+1,text:t.slice(0,un)};return{...e,lines:[...e.lines,n].slice(-8)}}async function dn(e,t,n){let{print:r,signal:i}=n,{data:a}=await b().getEndpoints(e,{signal:i}),o=`browser-${Math.random().toString(36).slice(2,8)}`,s=await en(a.data,await er(e,t,i),o);if(i.aborted)return s.endAsync();tr(s,n),r(`connected`),await s.subscribeAsync(c(t.username),{qos:1}),r(`subscribed to ${c(t.username)}`),await s.publishAsync(l(t.username),`Hello from the browser`,{qos:1,retain:!0}),r(`published to ${l(t.username)}`)}async function er(e,t,n){if(t.secret)return t;let r={username:t.username,statements:[...lt]};return(await b().createToken(e,r,{signal:n})).data}function tr(e,{print:t,end:n,signal:r}){r.addEventListener(`abort`,()=>e.end(!0)),e.on(`message`,(e,n)=>t(`received: ${n.toString()}`)),e.on(`disconnect`,({reasonCode:e=0})=>n(ut(e))),e.on(`error`,e=>n(M(e).message)),e.on(`close`,()=>n(`The connection was lost.`))}var U=n();function nr({run:e,onStop:t}){return U.jsxs(`div`,{className:`rounded-lg border bg-canvas`,children:[U.jsxs(`div`,{className:`flex h-9 items-center gap-2 border-b pr-1 pl-3 text-muted text-xs`,children:[U.jsx(a,{className:`size-3.5`}),U.jsx(`span`,{className:`grow font-medium`,children:`Simulated device`}),e.isActive&&U.jsx(g,{variant:`quiet`,isSmall:!0,icon:ee,onClick:t,children:`Stop`})]}),U.jsx(`div`,{role:`log`,"aria-label":`Simulated device output`,className:`min-h-26 p-3`,children:e.lines.map(({id:e,text:t})=>U.jsx(`p`,{children:U.jsx(C,{text:t,wraps:!0})},e))})]})}function rr({credential:e,secret:t,onPlay:n}){return U.jsx(W,{children:U.jsxs(`div`,{className:`flex flex-wrap items-center gap-x-3 gap-y-1.5`,children:[U.jsx(g,{isSmall:!0,icon:R,needs:t?void 0:`tokens:write`,onClick:()=>n({...e,secret:t}),children:`Simulate device`}),U.jsxs(`p`,{className:`text-muted text-xs`,children:[`Runs in this browser. `,!t&&`It uses a temporary token, so the device's secret stays valid.`]})]})})}function W({children:e}){let t=z().data;return!t||dt(t).length>0?e:U.jsx(`p`,{className:`text-muted`,children:`Simulation is unavailable because no WebSocket URL is configured.`})}var G=`Create new secret`;function ir({credential:{username:e,secrets:t},onSecret:n}){let r=m().id,i={needs:`credentials:write`,send:async t=>(await t.rotateCredentialByQuery(r,e,ne)).data,done:`New secret added to the code.`,onDone:n};return t.length<2?U.jsx(ue,{isSmall:!0,...i,children:G}):U.jsx(at,{isSmall:!0,variant:`secondary`,label:G,title:`Revoke the older secret?`,...i,children:`This device already has two secrets. A new one revokes the older of them, and a device that still uses it can no longer connect.`})}var K={create:`Create a credential`,connect:`Connect your device`,message:`Exchange messages`},ar={done:`bg-good-soft text-good`,current:`bg-accent text-on-accent`,later:`border bg-surface text-muted`};function or({children:e}){return U.jsx(`ol`,{"aria-label":`Steps`,children:e})}function q({number:e,title:t,state:n,children:r}){let i=V.useId();return U.jsxs(`li`,{"aria-labelledby":i,"aria-current":n===`current`?`step`:void 0,className:`group/step grid grid-cols-[auto_minmax(0,1fr)] gap-x-3 sm:gap-x-4`,children:[U.jsx(`span`,{"aria-hidden":!0,className:`grid size-6 place-items-center rounded-full font-medium text-xs ${ar[n]}`,children:n===`done`?U.jsx(S,{className:`size-3.5`,strokeWidth:3}):e}),U.jsxs(`h2`,{id:i,"aria-live":`polite`,className:`font-semibold text-lg ${n===`later`?`text-muted`:``}`,children:[t,n===`done`&&U.jsx(`span`,{className:`sr-only`,children:` (done)`})]}),U.jsx(`span`,{className:`mx-auto my-1.5 w-px bg-line group-last/step:invisible max-sm:hidden`}),U.jsx(`div`,{className:`flex flex-col gap-3 pt-1.5 pb-8 group-last/step:pb-2 max-sm:col-span-2`,children:r})]})}var sr={waiting:`bg-accent`,good:`bg-good`,idle:`border border-control`};function J({state:e,children:t}){let n=!ce()&&e===`waiting`;return U.jsxs(`p`,{role:`status`,className:`flex gap-2`,children:[U.jsx(`span`,{className:`mt-1.5 size-2 shrink-0 rounded-full ${sr[e]} ${n?`motion-safe:animate-pulse`:``}`}),U.jsx(`span`,{className:`min-w-0`,children:t})]})}function cr({name:e,client:t,hasConnected:n,nodesMissing:r,isPlayed:i}){let a=m().slug,o=U.jsx(C,{text:e,wraps:!0}),s=t&&!i&&U.jsx(d,{to:`/tenants/$tenant/client`,params:{tenant:a},search:{id:t.client_id},className:`link`,children:`View client`});return t?.online?U.jsxs(J,{state:`good`,children:[o,` is connected from `,t.address,`, with MQTT `,t.protocol,`. `,s]}):U.jsxs(U.Fragment,{children:[n?U.jsxs(J,{state:`idle`,children:[o,` connected earlier, but is offline now. `,s]}):U.jsxs(J,{state:`waiting`,children:[`Waiting for `,o,` to connect. Run the code above.`]}),U.jsx(le,{count:r,consequence:`the device may already be connected`})]})}function lr({attempt:e,credential:t,onSecret:n}){let r=t.username,i=e.username===r,a=U.jsxs(U.Fragment,{children:[i?U.jsx(C,{text:r,wraps:!0}):`A device`,` was refused `,U.jsx(se,{at:e.last_at})]}),o=i&&nn(e)?U.jsx(ir,{credential:t,onSecret:n}):U.jsx(rn,{attempt:e});return U.jsx(p,{tone:`bad`,title:a,action:o,children:U.jsx(E,{text:e.explanation})})}function Y(e){return JSON.stringify(e)}function X(e){return`"${e.replace(/["\\?]/g,`\\$&`)}"`}function Z(e){return`If the broker's certificate is from a private CA, set \`${e}\` to the CA file.`}var Q=({scheme:e})=>[`mqtt`,`mqtts`,`ws`,`wss`].includes(e),ur=[{id:`mosquitto`,syntax:`shell`,title:`mosquitto`,canUse:r,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=N(e)?` --tls-use-os-certs`:``,s=`-V 5 -h ${v(L(e))} -p ${e.port}${o}`,F=`-u ${v(n)} \\
  -P ${v(r)}`;return`mosquitto_pub ${s} ${F} \\
  -q 1 --retain -t ${v(i)} -m 'Hello from mosquitto' &&
mosquitto_sub ${s} ${F} \\
  -i ${v(t)} -c -x 3600 -q 1 -t ${v(a)} -v
`},instruction:"Run this in a terminal. Requires the `mosquitto-clients` package, or `mosquitto` from Homebrew.",trust:Z(`SSL_CERT_FILE`)},{id:`python`,syntax:`python`,title:`Python`,canUse:Q,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=e.scheme.startsWith(`ws`)?`, transport="websockets"`:``,s=N(e)?`client.tls_set()
`:``;return`import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

USERNAME = ${Y(n)}
PASSWORD = ${Y(r)}


def on_connect(client, userdata, flags, reason, properties):
    if reason.is_failure:
        print("refused:", reason)
        return
    print("connected")
    client.subscribe(${Y(a)}, qos=1)
    client.publish(${Y(i)}, "Hello from Python", qos=1, retain=True)


def on_subscribe(client, userdata, mid, reasons, properties):
    if reasons[0].is_failure:
        print("subscribe failed:", reasons[0])


def on_publish(client, userdata, mid, reason, properties):
    if reason.is_failure:
        print("publish failed:", reason)


def on_disconnect(client, userdata, flags, reason, properties):
    print("disconnected:", reason)


def on_message(client, userdata, message):
    print("received:", message.payload.decode(errors="replace"))


client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, ${Y(t)}, protocol=mqtt.MQTTv5${o})
client.on_connect = on_connect
client.on_subscribe = on_subscribe
client.on_publish = on_publish
client.on_disconnect = on_disconnect
client.on_message = on_message
client.username_pw_set(USERNAME, PASSWORD)
${s}
session = Properties(PacketTypes.CONNECT)
session.SessionExpiryInterval = 3600  # Commands wait an hour for a device that is offline.
client.connect(${Y(L(e))}, ${e.port}, clean_start=False, properties=session)
client.loop_forever()
`},instruction:"Save it as `device.py`, and run `python3 -m venv .venv && .venv/bin/pip install 'paho-mqtt>=2' && .venv/bin/python device.py`. Debian and Ubuntu need the package `python3-venv`.",trust:Z(`SSL_CERT_FILE`)},{id:`node`,syntax:`c`,title:`Node.js`,canUse:Q,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){return`import mqtt from "mqtt";

const client = mqtt.connect(${Y(e.url)}, {
  protocolVersion: 5,
  clientId: ${Y(t)},
  username: ${Y(n)},
  password: ${Y(r)},
  clean: false,
  properties: { sessionExpiryInterval: 3600 }, // Commands wait an hour for a device that is offline.
  reconnectOnConnackError: true,
});

const report = (error) => error && console.error(error.message);

client.on("connect", () => {
  console.log("connected");
  client.subscribe(${Y(a)}, { qos: 1 }, report);
  client.publish(${Y(i)}, "Hello from Node.js", { qos: 1, retain: true }, report);
});
client.on("message", (topic, payload) => console.log("received:", payload.toString()));
client.on("offline", () => console.log("disconnected"));
client.on("error", report);
`},instruction:"Save it as `device.mjs`, and run `npm install mqtt && node device.mjs`.",trust:Z(`NODE_EXTRA_CA_CERTS`)},{id:`go`,syntax:`c`,title:`Go`,canUse:Q,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){return`package main

import (
	"context"
	"log"
	"net/url"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"
)

func main() {
	server, err := url.Parse(${Y(e.url)})
	if err != nil {
		log.Fatal(err)
	}
	connection, err := autopaho.NewConnection(context.Background(), autopaho.ClientConfig{
		ServerUrls:            []*url.URL{server},
		ConnectUsername:       ${Y(n)},
		ConnectPassword:       []byte(${Y(r)}),
		KeepAlive:             60,
		SessionExpiryInterval: 3600, // Commands wait an hour for a device that is offline.
		OnConnectionUp:        func(connection *autopaho.ConnectionManager, _ *paho.Connack) { go greet(connection) },
		OnConnectError:        func(err error) { log.Print(err) },
		ClientConfig: paho.ClientConfig{
			ClientID:          ${Y(t)},
			OnPublishReceived: []func(paho.PublishReceived) (bool, error){receive},
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	<-connection.Done()
}

func greet(connection *autopaho.ConnectionManager) {
	log.Print("connected")
	commands := []paho.SubscribeOptions{{Topic: ${Y(a)}, QoS: 1}}
	if _, err := connection.Subscribe(context.Background(), &paho.Subscribe{Subscriptions: commands}); err != nil {
		log.Print(err)
	}
	hello := &paho.Publish{Topic: ${Y(i)}, Payload: []byte("Hello from Go"), QoS: 1, Retain: true}
	if _, err := connection.Publish(context.Background(), hello); err != nil {
		log.Print(err)
	}
}

func receive(message paho.PublishReceived) (bool, error) {
	log.Printf("received: %s", message.Packet.Payload)
	return true, nil
}
`},instruction:"Save it as `main.go` in a new folder, and run `go mod init device && go mod tidy && go run .` there.",trust:Z(`SSL_CERT_FILE`)},{id:`arduino`,syntax:`c`,title:`Arduino`,canUse:r,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=t=>N(e)?t:``;return`#include <ArduinoMqttClient.h>
#include <WiFi.h>
${o(`#include <WiFiClientSecure.h>
`)}
${o(`const char ROOT_CERTIFICATE[] = R"(-----BEGIN CERTIFICATE-----
YOUR_ROOT_CERTIFICATE
-----END CERTIFICATE-----
)";

`)}WiFiClient${o(`Secure`)} transport;
MqttClient client(transport);

void printCommand(int) {
  Serial.print("received: ");
  while (client.available()) Serial.write(client.read());
  Serial.println();
}

void connectAndGreet() {
  if (!client.connect(${X(L(e))}, ${e.port})) {
    Serial.printf("cannot connect: %d\\n", client.connectError());
    return;
  }
  Serial.println("connected");
  if (!client.subscribe(${X(a)}, 1)) Serial.println("subscribe failed");
  client.beginMessage(${X(i)}, true, 1);  // Retained, at QoS 1.
  client.print("Hello from Arduino");
  if (!client.endMessage()) Serial.println("publish failed");
}

void setup() {
  Serial.begin(115200);
  WiFi.begin("YOUR_WIFI_NAME", "YOUR_WIFI_PASSWORD");
${o(`  transport.setCACert(ROOT_CERTIFICATE);
`)}  client.setId(${X(t)});
  client.setUsernamePassword(${X(n)}, ${X(r)});
  client.setCleanSession(false);  // Commands wait for a device that is offline.
  client.onMessage(printCommand);
}

void loop() {
  if (client.connected()) {
    client.poll();
    return;
  }
  delay(5000);
  if (WiFi.status() == WL_CONNECTED) connectAndGreet();
  else Serial.println("waiting for Wi-Fi");
}
`},instruction:"This sketch is for an ESP32. Install the library `ArduinoMqttClient`, enter your Wi-Fi name and password, and upload it.",trust:"Paste the broker's root CA certificate, public or private, into `ROOT_CERTIFICATE`.",isForBoard:!0},{id:`esp-idf`,syntax:`c`,title:`ESP-IDF`,canUse:Q,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=N(e)?`#include "esp_crt_bundle.h"
`:``,s=N(e)?`        .broker.verification.crt_bundle_attach = esp_crt_bundle_attach,
`:``;return`${o}#include "esp_log.h"
#include "mqtt_client.h"

static const char *TAG = "device";

static void on_event(void *argument, esp_event_base_t base, int32_t id, void *data)
{
    esp_mqtt_event_handle_t event = data;
    if (id == MQTT_EVENT_CONNECTED) {
        ESP_LOGI(TAG, "connected");
        esp_mqtt_client_subscribe(event->client, ${X(a)}, 1);
        esp_mqtt_client_publish(event->client, ${X(i)}, "Hello from ESP-IDF", 0, 1, true);
    } else if (id == MQTT_EVENT_DATA) {
        ESP_LOGI(TAG, "received: %.*s", event->data_len, event->data);
    } else if (id == MQTT_EVENT_DISCONNECTED) {
        ESP_LOGW(TAG, "disconnected");
    }
}

void start_mqtt(void)
{
    const esp_mqtt_client_config_t config = {
        .broker.address.uri = ${X(e.url)},
${s}        .credentials.client_id = ${X(t)},
        .credentials.username = ${X(n)},
        .credentials.authentication.password = ${X(r)},
        .session.disable_clean_session = true, // Commands wait for a device that is offline.
    };
    esp_mqtt_client_handle_t client = esp_mqtt_client_init(&config);
    ESP_ERROR_CHECK(esp_mqtt_client_register_event(client, MQTT_EVENT_ANY, on_event, NULL));
    ESP_ERROR_CHECK(esp_mqtt_client_start(client));
}
`},instruction:"Add it to an ESP-IDF 5 project, and call `start_mqtt()` once the network is up.",trust:"If the broker's certificate is from a private CA, replace the `crt_bundle_attach` line with `.broker.verification.certificate`, set to the CA certificate in PEM format.",isForBoard:!0},{id:`curl`,syntax:`shell`,title:`curl`,canUse:({http_url:e})=>e!=null,code:function({endpoint:e,username:t,password:n,helloTopic:r}){let i={topic:r,payload:`Hello from curl`,retain:!0};return`curl ${v(`${e.http_url}/v1/messages`)} \\
  --user ${v(`${t}:${n}`)} \\
  --header 'content-type: application/json' \\
  --data ${v(JSON.stringify(i))}
`},instruction:`Run this in a terminal. HTTP can only publish; use an MQTT client to receive messages.`,trust:Z(`CURL_CA_BUNDLE`)}],$={value:`other`,label:`Other`},dr=[{value:`on`,label:`TLS`},{value:`off`,label:`No TLS`}],ei=[{scheme:`mqtts`,host:`YOUR_BROKER_HOST`,port:8883,url:`mqtts://YOUR_BROKER_HOST:8883`},{scheme:`mqtt`,host:`YOUR_BROKER_HOST`,port:1883,url:`mqtt://YOUR_BROKER_HOST:1883`}];function ti({credential:e,secret:t,isFolded:n,onSecret:r}){var i;let a=m(),o=e.username,s=z(),[F,S]=V.useState(!1),u=F||!n,d={clientId:o,username:e.mqtt_username,password:t??`YOUR_SECRET`,helloTopic:l(o),commandTopic:c(o)};return U.jsxs(U.Fragment,{children:[U.jsxs(`p`,{className:`text-muted`,children:[`The credential `,U.jsx(C,{text:o,wraps:!0}),` is ready.`,` `,t?`The code includes its secret, which the device sends as its password. Copy it now: it will not be shown again.`:`Its secret was shown only once. If you lost it, create a new one. The previous secret stays valid.`]}),U.jsxs(`div`,{className:`flex flex-wrap gap-2 empty:hidden`,children:[!t&&U.jsx(ir,{credential:e,onSecret:r}),n&&U.jsx(g,{isSmall:!0,"aria-expanded":F,onClick:()=>S(!F),children:F?`Hide code`:`Show code`})]}),u&&U.jsx(h,{read:s,skeleton:U.jsx(x,{className:`h-56`}),children:e=>U.jsxs(U.Fragment,{children:[e.length===0&&U.jsx(an,{}),U.jsx(ri,{endpoints:e.length>0?e:ei,login:d})]})}),((i=a.settings)?.protocol_versions===`only_3`||i?.maximum_qos===`0`||i?.retain_available===`no`)&&U.jsx(p,{tone:`warn`,action:U.jsx(ni,{}),children:`This sample uses MQTT 5, QoS 1 and a retained message. At least one of these is disabled for this tenant.`})]})}function ni(){return U.jsx(_,{isSmall:!0,link:{to:`/tenants/$tenant/settings`,params:{tenant:m().slug}},children:`View settings`})}function ri({endpoints:e,login:t}){let[n]=O(`code`),[r]=O(`tls`),i=et(),a=ur.filter(({canUse:t})=>e.some(t)),o=n===$.value?void 0:a.find(({id:e})=>e===n)??a[0],s=o?e.filter(o.canUse):[],{secure:F,plain:S}=st(s),u=ct(s,r===void 0?void 0:r!==`off`);return U.jsxs(U.Fragment,{children:[U.jsxs(`div`,{className:`flex flex-wrap justify-between gap-2`,children:[U.jsx(P,{label:`Language`,choices:[...a.map(({id:e,title:t})=>({value:e,label:t})),$],value:o?.id??$.value,onChange:e=>i({code:e},{replace:!0})}),F&&S&&U.jsx(P,{label:`Encryption`,choices:dr,value:u===F?`on`:`off`,onChange:e=>i({tls:e},{replace:!0})})]}),o&&u?U.jsx(ii,{language:o,device:{...t,endpoint:u}}):U.jsx(ai,{endpoints:e,login:t})]})}function ii({language:e,device:t}){let{code:n,instruction:r,trust:i,isForBoard:a}=e,o=N(t.endpoint);return U.jsxs(U.Fragment,{children:[a&&j(t.endpoint)&&U.jsxs(p,{tone:`warn`,title:`Other devices cannot reach this host`,children:[U.jsx(C,{text:t.endpoint.host}),` works only on the computer that runs the broker. Forward a port of your network to it, and put that address into the code.`]}),U.jsx(`div`,{className:`[tab-size:4] [&_pre]:max-h-72`,children:U.jsx(ie,{text:n(t),what:`the code`,syntax:e.syntax},e.id)}),U.jsxs(`p`,{className:`text-muted text-xs`,children:[U.jsx(E,{text:r}),` `,o&&U.jsx(E,{text:i}),!o&&!j(t.endpoint)&&`Without TLS, the secret is sent unencrypted.`]})]})}function ai({endpoints:e,login:t}){let n={"Client ID":t.clientId,Username:t.username,Password:t.password,"Publish to":t.helloTopic,"Subscribe to":t.commandTopic};return U.jsx(A,{className:`bg-canvas!`,children:U.jsxs(te,{children:[U.jsx(ot,{name:`Broker URL`,children:e.map(({url:e})=>U.jsx(`div`,{className:`py-0.5 first:pt-0 last:pb-0`,children:U.jsx(y,{text:e,wraps:!0})},e))}),Object.entries(n).map(([e,t])=>U.jsx(ot,{name:e,children:U.jsx(y,{text:t,wraps:!0})},e))]})})}var oi=256;function si(e){return{hello:`devices/${e}/hello`,commands:`devices/${e}/commands`}}function ci(e){if(/[/+#]/.test(e))return`The username is used in topics, so it cannot contain /, + or #.`;if(new TextEncoder().encode(e).length>oi)return`Use at most ${oi} bytes.`}function li(e){let t=1;for(;e.includes(`sensor-${t}`);)t++;return`sensor-${t}`}function ui(e,{username:t,updated_at:n},r){let i=Math.max(...[n,...r].map(e=>Date.parse(e))),a=e.filter(({last_at:e})=>Date.parse(e)>=i);return a.find(e=>e.username===t||e.client_id===t)??(r.length===0?a.find(({cause:e})=>e===`unknown_user`):void 0)}function di({name:e,client:t,message:n,hasConnected:r}){if(!D(`messages:read`))return U.jsx(p,{children:`Viewing messages requires the messages:read scope.`});if(!r)return U.jsx(`p`,{className:`text-muted`,children:`See your device's first message and send a reply.`});if(!n)return U.jsx(J,{state:`waiting`,children:`Waiting for the first message.`});let i=si(e);return U.jsxs(`div`,{className:`mt-1 grid gap-3 md:grid-cols-2`,children:[U.jsxs(A,{className:`flex flex-col gap-3`,children:[U.jsxs(`div`,{children:[U.jsxs(`h3`,{className:`font-medium`,children:[`Received `,U.jsx(se,{at:n.at})]}),U.jsx(`p`,{className:`text-muted`,children:U.jsx(C,{text:n.topic,wraps:!0})})]}),U.jsx(on,{bytes:n.bytes,size:n.size})]}),U.jsx(A,{className:`flex flex-col gap-3`,children:U.jsx(ea,{client:t,topic:n.topic===i.hello?i.commands:c(e)})})]})}function ea({topic:e,client:t}){let n=m().id,[r,i]=V.useState(`Hello from the console`),[a,o]=V.useState();return U.jsxs(U.Fragment,{children:[U.jsx(w,{send:t=>t.publishMessage(n,{topic:e,payload:r}),onDone:({data:e})=>o(e.outcome),submit:`Send reply`,needs:`messages:write`,children:U.jsx(rt,{label:`Your message`,hint:U.jsxs(U.Fragment,{children:[`Publishes to `,U.jsx(C,{text:e,wraps:!0}),`.`]}),pointer:`/payload`,isMono:!0,value:r,onChange:i})}),a&&U.jsx(ta,{outcome:a,topic:e,client:t})]})}function ta({outcome:e,topic:t,client:n}){let r=m().slug;if(e===`no_receivers`){let e={client_id:n?.client_id,topic:t};return U.jsx(p,{tone:`warn`,action:n&&U.jsx(_,{isSmall:!0,link:{to:`/tenants/$tenant/explain`,params:{tenant:r},search:e},children:`Find out why`}),children:`This topic has no subscribers. Start the device and try again.`})}return n?.online===!1&&n.queued_messages>0?U.jsx(p,{children:`The device is offline. The message is queued until it reconnects.`}):U.jsx(p,{tone:`good`,children:`Message sent. Check your device's output.`})}function na({name:e}){let t=m().slug;return U.jsx(it,{title:`Next steps`,children:U.jsx(`ul`,{className:`grid gap-3 sm:grid-cols-2`,children:[{title:`Restrict permissions`,text:`Without a policy, a device can use every topic.`,icon:s,link:{to:`/tenants/$tenant/credentials`,search:{credential:e}}},{title:`Open web client`,text:`Publish and subscribe from your browser.`,icon:o,link:{to:`/tenants/$tenant/workbench`}},{title:`Set up webhooks`,text:`Notify your backend when devices connect and disconnect.`,icon:u,link:{to:`/tenants/$tenant/webhooks`}},{title:`Monitor your tenant`,text:`The overview shows connections, messages and limits.`,icon:f,link:{to:`/tenants/$tenant`}}].map(({title:e,text:n,icon:r,link:i})=>U.jsx(`li`,{children:U.jsxs(d,{...i,params:{tenant:t},activeOptions:{exact:!0},className:`flex h-full gap-3 rounded-lg border p-4 hover:bg-canvas`,children:[U.jsx(r,{className:`mt-0.5 size-4 shrink-0 text-muted`}),U.jsxs(`span`,{children:[U.jsx(`span`,{className:`block font-medium`,children:e}),U.jsx(`span`,{className:`text-muted`,children:n})]})]})},e))})})}var ra=1500,ia=5e3,aa=2e3;function oa({username:e,updated_at:t},n,r){let i=Math.max(Date.parse(t),r?Date.parse(r.at):0),a=({client_id:t,topic:r})=>t===(n?.client_id??e)||r===l(e);return(cn(`client`).data?.drops??[]).filter(e=>e.kind===`publish`&&a(e)&&Date.parse(e.last_at)>=i)}async function sa(e,t,n,r){let i=await e.listClients(t,{username:n,signal:r}).page();return i.data.length===0&&i.next_cursor&&(i=await e.listClients(t,{username:n,prefix:n,signal:r}).page()),{client:function(e,t){let n=e.filter(({client_id:e})=>!sn(e)),r=[...n.filter(({client_id:e})=>e===t),...n];return r.find(({online:e})=>e)??r[0]}(i.data,n),nodesMissing:i.nodes_missing}}async function ca(e,t,{username:n,created_at:r},i){let a=async n=>(await e.listRetainedMessages(t,{filter:n,signal:i}).page()).data[0],o=await a(l(n))??await a(si(n).hello);if(!(!o||Date.parse(o.stored_at)<Date.parse(r)-aa))return{topic:o.topic,bytes:B(o),size:o.size,at:o.stored_at}}function la(e){let{kind:t,packet:n,topic:r,payload_bytes:i,at:a}=e;if(t===`received`&&n===`PUBLISH`&&r)return{topic:r,bytes:B(e),size:i??0,at:a}}function ua({credential:e,secret:t,browser:n,onSecret:r}){let i=e.username,a=function(e){let t=m().id,n=D(`messages:read`),r=async(r,i)=>{let[{client:a,nodesMissing:o},s,F]=await Promise.all([sa(r,t,e.username,i),n?ca(r,t,e,i):void 0,r.listConnectAttempts(t,{signal:i}).page()]),S=[a?.since,s?.at].filter(e=>e!=null);return{client:a,refusal:a?.online?void 0:ui(F.data,e,S),hello:s,nodesMissing:o}},i=[`deviceProgress`,t,e.id,e.updated_at];return T(i,r,{refreshMs:ra,keepsFormer:!0})}(e),{client:o,hello:s}=a.data??{},F=function(e){let t=m().id,n=D(`messages:read`),r=ce(),[i,a]=V.useState(),[o,s]=V.useState(0),{kind:F}=tt(e!==void 0&&n&&!r&&!i?`${o} ${e}`:void 0,(n,r)=>n.streamTrace(t,{clientId:e,signal:r}),e=>a(t=>t??e.map(la).find(e=>e!==void 0)));return V.useEffect(()=>{if(F!==`ended`&&F!==`failed`)return;let e=setTimeout(()=>s(e=>e+1),ia);return()=>clearTimeout(e)},[F]),i}(o?.online&&!s?o.client_id:void 0),S=s??F,u=!!(o??S??e.last_used_at),d=oa(e,o,s),ee=S!==void 0&&d.length===0,f=n.run?.isActive??!1;return U.jsxs(U.Fragment,{children:[U.jsxs(or,{children:[U.jsx(q,{number:1,title:K.create,state:`done`,children:U.jsx(ti,{credential:e,secret:t,onSecret:r,isFolded:n.run!==void 0||!t})}),U.jsxs(q,{number:2,title:K.connect,state:u?`done`:`current`,children:[U.jsx(h,{read:a,skeleton:U.jsx(x,{className:`h-16`}),children:({refusal:t,nodesMissing:n})=>U.jsxs(U.Fragment,{children:[U.jsx(cr,{name:i,client:o,hasConnected:u,nodesMissing:n,isPlayed:f}),t&&U.jsx(lr,{attempt:t,credential:e,onSecret:r})]})}),n.run&&U.jsx(nr,{run:n.run,onStop:n.stop}),a.data&&!o?.online&&!f&&U.jsx(rr,{credential:e,secret:t,onPlay:n.play})]}),U.jsxs(q,{number:3,title:K.message,state:ee?`done`:u?`current`:`later`,children:[U.jsx(tn,{drops:d}),U.jsx(di,{name:i,client:o,message:S,hasConnected:u})]})]}),S&&U.jsx(na,{name:i})]})}var da=500;function eo({onSecret:e,onPlay:t}){let n=m().id,r=T([`proposedDeviceName`,n],async(e,t)=>{let{data:r}=await e.listCredentials(n,{prefix:`sensor-`,limit:da,signal:t}).page();return li(r.map(({username:e})=>e))}),[i,a]=V.useState(),o=i??r.data??li([]),s=t=>{a(t.username),e(t)},F=e=>{s(e),t(e)},S=e=>to(e,n,o.trim());return U.jsxs(or,{children:[U.jsxs(q,{number:1,title:K.create,state:`current`,children:[U.jsx(`p`,{className:`text-muted`,children:`Each device connects with its own credential: a username and a secret. Once connected, it appears under Clients.`}),U.jsxs(`div`,{className:`grid gap-3 md:grid-cols-[3fr_2fr]`,children:[U.jsx(A,{children:U.jsx(w,{send:S,onDone:s,submit:`Create credential`,needs:`credentials:write`,children:U.jsx(rt,{label:`Username`,pointer:`/username`,isMono:!0,value:o,onChange:a})})}),U.jsxs(A,{className:`flex flex-col items-start gap-1.5 bg-canvas!`,children:[U.jsx(`p`,{className:`font-medium`,children:`No device yet?`}),U.jsxs(W,{children:[U.jsx(`p`,{className:`mb-2 grow text-muted`,children:`Simulate one in your browser, over a real MQTT connection.`}),U.jsx(ue,{icon:R,send:S,onDone:F,children:`Simulate device`})]})]})]})]}),U.jsx(q,{number:2,title:K.connect,state:`later`,children:U.jsx(`p`,{className:`text-muted`,children:`Get sample code for Mosquitto, Python, Node.js, Go, Arduino, ESP-IDF and curl.`})}),U.jsx(q,{number:3,title:K.message,state:`later`,children:U.jsx(`p`,{className:`text-muted`,children:`See your device's first message and send a reply.`})})]})}async function to(e,t,n){let r=ci(n);if(r)throw new k(`/username`,r);try{return(await e.createCredential(t,{username:n,labels:{[I.name]:I.value}},ne)).data}catch(e){throw e instanceof ln&&e.code===`username_taken`?new k(`/username`,`A credential with this username already exists.`):e}}var no=`Get started`;function ro(){return D(`credentials:write`)?U.jsx(io,{}):U.jsx(de,{title:no,children:U.jsxs(ae,{icon:i,title:`Permission required`,children:[re(`credentials:write`),` Ask an owner or administrator for access.`]})})}function io(){let e=m().id,[t]=O(`device`),n=O(`new`)[0]!==void 0,r=et(),[i,a]=V.useState(),o=function(){let e=m().id,[t,n]=V.useState(),r=V.useRef(void 0);return V.useEffect(()=>()=>r.current?.abort(),[]),{run:t,play:t=>{r.current?.abort();let i=new AbortController;r.current=i;let a=(e,t=!0)=>{i.signal.aborted||n(n=>n&&{...H(n,e),isActive:t})},o=e=>{a(e,!1),i.abort()};n({credential:t.id,isActive:!0,lines:[]}),dn(e,t,{print:a,end:o,signal:i.signal}).catch(e=>o(oe(M(e)).detail))},stop:()=>{r.current?.abort(),n(e=>e&&{...H(e,`disconnected`),isActive:!1})}}}(),s=T([`startDevice`,e,n,t],async(r,i)=>n?null:oo(r,e,t,i),{keepsFormer:!0}),S=e=>{a(e),r({device:e.username,new:void 0},{replace:!0})},u=s.data&&U.jsx(_,{icon:F,link:nt({new:``,device:void 0}),children:`Connect another device`});return U.jsx(de,{title:no,description:`Connect a device, see its first message, and send a reply.`,actions:u,children:U.jsx(h,{read:s,skeleton:U.jsx(x,{className:`h-96`}),children:e=>e?U.jsx(ua,{credential:e,secret:i?.id===e.id?i.secret:void 0,browser:ao(o,e),onSecret:S},e.id):U.jsx(eo,{onSecret:S,onPlay:o.play})})})}function ao(e,{id:t}){return e.run?.credential===t?e:{...e,run:void 0}}async function oo(e,t,n,r){if(n&&ci(n))return null;let i=n?{username:n}:{label:`${I.name}=${I.value}`},{data:a}=await e.listCredentials(t,{...i,signal:r}).page();return a.toSorted((e,t)=>Date.parse(t.created_at)-Date.parse(e.created_at))[0]??null}export{ro as StartPage};