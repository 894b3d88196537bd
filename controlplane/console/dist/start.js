import{n as e}from"./rolldown-runtime.js";import{Ft as i,I,Z as ct,_n as t,g as a,in as o,n as s,nt as c,p,st as u,ut as d,vn as n,z}from"./libraries.js";import{$,At as h,Dn as g,En as ee,Et as _,F as te,Ft as v,I as ne,It as y,K,Kt as re,Mn as x,N as ie,Nt as S,On as ae,Ot as C,Pt as w,R as oe,Sn as se,T as ce,Yt as le,_ as ue,_t as T,bt as E,et,gn as de,i as tt,mn as nt,qt as D,rn as O,tn as k,vn as A,xn as rt,xt as it,y as at,yt as j}from"./common.js";import{a as ot,c as M,i as N,l,n as st,o as r,r as lt,s as F,t as f}from"./endpoints2.js";import{i as ut,n as dt,o as L,t as en}from"./connect.js";import{t as R}from"./presets.js";import{t as tn}from"./DropNotices.js";import{t as P}from"./endpoints.js";import{n as nn,t as rn}from"./RefusalMend.js";import{t as an}from"./NoAddressNotice.js";import{a as B,t as on}from"./Payload.js";import{t as sn}from"./clients2.js";import{n as cn}from"./reads2.js";import{i as V}from"./sdk.js";var H=e(n(),1),ln=300;function U(e,t){let n={id:(e.lines.at(-1)?.id??0)+1,text:t.slice(0,ln)};return{...e,lines:[...e.lines,n].slice(-8)}}async function un(e,t,n){let{print:r,signal:i}=n,{data:a}=await ae().getEndpoints(e,{signal:i}),o=`browser-${Math.random().toString(36).slice(2,8)}`,s=await en(a.data,await dn(e,t,i),o);if(i.aborted)return s.endAsync();er(s,n),r(`connected`),await s.subscribeAsync(M(t.username),{qos:1}),r(`subscribed to ${M(t.username)}`),await s.publishAsync(l(t.username),`Hello from the browser`,{qos:1,retain:!0}),r(`published to ${l(t.username)}`)}async function dn(e,t,n){if(t.secret)return t;let r={username:t.username,statements:[...R]};return(await ae().createToken(e,r,{signal:n})).data}function er(e,{print:t,end:n,signal:r}){r.addEventListener(`abort`,()=>e.end(!0)),e.on(`message`,(e,n)=>t(`received: ${n.toString()}`)),e.on(`disconnect`,({reasonCode:e=0})=>n(ut(e))),e.on(`error`,e=>n(L(e).message)),e.on(`close`,()=>n(`The connection was lost.`))}var W=t();function tr({run:e,onStop:t}){return W.jsxs(`div`,{className:`rounded-lg border bg-canvas`,children:[W.jsxs(`div`,{className:`flex h-9 items-center gap-2 border-b pr-1 pl-3 text-muted text-xs`,children:[W.jsx(u,{className:`size-3.5`}),W.jsx(`span`,{className:`grow font-medium`,children:`Simulated device`}),e.isActive&&W.jsx(v,{variant:`quiet`,isSmall:!0,icon:p,onClick:t,children:`Stop`})]}),W.jsx(`div`,{role:`log`,"aria-label":`Simulated device output`,className:`min-h-26 p-3`,children:e.lines.map(({id:e,text:t})=>W.jsx(`p`,{children:W.jsx(w,{text:t,wraps:!0})},e))})]})}function nr({credential:e,secret:t,onPlay:n}){return W.jsx(G,{children:W.jsxs(`div`,{className:`flex flex-wrap items-center gap-x-3 gap-y-1.5`,children:[W.jsx(v,{isSmall:!0,icon:z,needs:t?void 0:`tokens:write`,onClick:()=>n({...e,secret:t}),children:`Simulate device`}),W.jsxs(`p`,{className:`text-muted text-xs`,children:[`Runs in this browser. `,!t&&`It uses a temporary token, so the device's secret stays valid.`]})]})})}function G({children:e}){let t=P().data;return!t||dt(t).length>0?e:W.jsx(`p`,{className:`text-muted`,children:`Simulation is unavailable because no WebSocket URL is configured.`})}var rr=`Create new secret`;function ir({credential:{username:e,secrets:t},onSecret:n}){let r=O().id,i={needs:`credentials:write`,send:async t=>(await t.rotateCredentialByQuery(r,e,g)).data,done:`New secret added to the code.`,onDone:n};return t.length<2?W.jsx(T,{isSmall:!0,...i,children:rr}):W.jsx(at,{isSmall:!0,variant:`secondary`,label:rr,title:`Revoke the older secret?`,...i,children:`This device already has two secrets. A new one revokes the older of them, and a device that still uses it can no longer connect.`})}var b={create:`Create a credential`,connect:`Connect your device`,message:`Exchange messages`},ar={done:`bg-good-soft text-good`,current:`bg-accent text-on-accent`,later:`border bg-surface text-muted`};function or({children:e}){return W.jsx(`ol`,{"aria-label":`Steps`,children:e})}function q({number:e,title:t,state:n,children:r}){let a=H.useId();return W.jsxs(`li`,{"aria-labelledby":a,"aria-current":n===`current`?`step`:void 0,className:`group/step grid grid-cols-[auto_minmax(0,1fr)] gap-x-3 sm:gap-x-4`,children:[W.jsx(`span`,{"aria-hidden":!0,className:`grid size-6 place-items-center rounded-full font-medium text-xs ${ar[n]}`,children:n===`done`?W.jsx(i,{className:`size-3.5`,strokeWidth:3}):e}),W.jsxs(`h2`,{id:a,"aria-live":`polite`,className:`font-semibold text-lg ${n===`later`?`text-muted`:``}`,children:[t,n===`done`&&W.jsx(`span`,{className:`sr-only`,children:` (done)`})]}),W.jsx(`span`,{className:`mx-auto my-1.5 w-px bg-line group-last/step:invisible max-sm:hidden`}),W.jsx(`div`,{className:`flex flex-col gap-3 pt-1.5 pb-8 group-last/step:pb-2 max-sm:col-span-2`,children:r})]})}var sr={waiting:`bg-accent`,good:`bg-good`,idle:`border border-control`};function J({state:e,children:t}){let n=!le()&&e===`waiting`;return W.jsxs(`p`,{role:`status`,className:`flex gap-2`,children:[W.jsx(`span`,{className:`mt-1.5 size-2 shrink-0 rounded-full ${sr[e]} ${n?`motion-safe:animate-pulse`:``}`}),W.jsx(`span`,{className:`min-w-0`,children:t})]})}function cr({name:e,client:t,hasConnected:n,nodesMissing:r,isPlayed:i}){let a=O().slug,s=W.jsx(w,{text:e,wraps:!0}),c=t&&!i&&W.jsx(o,{to:`/tenants/$tenant/client`,params:{tenant:a},search:{id:t.client_id},className:`link`,children:`View client`});return t?.online?W.jsxs(J,{state:`good`,children:[s,` is connected from `,t.address,`, with MQTT `,t.protocol,`. `,c]}):W.jsxs(W.Fragment,{children:[n?W.jsxs(J,{state:`idle`,children:[s,` connected earlier, but is offline now. `,c]}):W.jsxs(J,{state:`waiting`,children:[`Waiting for `,s,` to connect. Run the code above.`]}),W.jsx(ue,{count:r,consequence:`the device may already be connected`})]})}function lr({attempt:e,credential:t,onSecret:n}){let r=t.username,i=e.username===r,a=W.jsxs(W.Fragment,{children:[i?W.jsx(w,{text:r,wraps:!0}):`A device`,` was refused `,W.jsx(ce,{at:e.last_at})]}),o=i&&nn(e)?W.jsx(ir,{credential:t,onSecret:n}):W.jsx(rn,{attempt:e});return W.jsx(h,{tone:`bad`,title:a,action:o,children:W.jsx($,{text:e.explanation})})}function Y(e){return JSON.stringify(e)}function X(e){return`"${e.replace(/["\\?]/g,`\\$&`)}"`}function Z(e){return`If the broker's certificate is from a private CA, set \`${e}\` to the CA file.`}var Q=({scheme:e})=>[`mqtt`,`mqtts`,`ws`,`wss`].includes(e),ur=[{id:`mosquitto`,syntax:`shell`,title:`mosquitto`,canUse:r,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=N(e)?` --tls-use-os-certs`:``,s=`-V 5 -h ${x(f(e))} -p ${e.port}${o}`,c=`-u ${x(n)} \\
  -P ${x(r)}`;return`mosquitto_pub ${s} ${c} \\
  -q 1 --retain -t ${x(i)} -m 'Hello from mosquitto' &&
mosquitto_sub ${s} ${c} \\
  -i ${x(t)} -c -x 3600 -q 1 -t ${x(a)} -v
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
client.connect(${Y(f(e))}, ${e.port}, clean_start=False, properties=session)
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
  // If the connection breaks within a message, read() fails although available() stays above 0.
  for (int next; client.available() && (next = client.read()) >= 0;) Serial.write(next);
  Serial.println();
}

void connectAndGreet() {
  if (!client.connect(${X(f(e))}, ${e.port})) {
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
`},instruction:"Add it to an ESP-IDF 5 project, and call `start_mqtt()` once the network is up.",trust:"If the broker's certificate is from a private CA, replace the `crt_bundle_attach` line with `.broker.verification.certificate`, set to the CA certificate in PEM format.",isForBoard:!0},{id:`curl`,syntax:`shell`,title:`curl`,canUse:({http_url:e})=>e!=null,code:function({endpoint:e,username:t,password:n,helloTopic:r}){let i={topic:r,payload:`Hello from curl`,retain:!0};return`curl ${x(`${e.http_url}/v1/messages`)} \\
  --user ${x(`${t}:${n}`)} \\
  --header 'content-type: application/json' \\
  --data ${x(JSON.stringify(i))}
`},instruction:`Run this in a terminal. HTTP can only publish; use an MQTT client to receive messages.`,trust:Z(`CURL_CA_BUNDLE`)}],m={value:`other`,label:`Other`},dr=[{value:`on`,label:`TLS`},{value:`off`,label:`No TLS`}],ei=[{scheme:`mqtts`,host:`YOUR_BROKER_HOST`,port:8883,url:`mqtts://YOUR_BROKER_HOST:8883`},{scheme:`mqtt`,host:`YOUR_BROKER_HOST`,port:1883,url:`mqtt://YOUR_BROKER_HOST:1883`}];function ti({credential:e,secret:t,isFolded:n,onSecret:r}){var i;let a=O(),o=e.username,s=P(),[c,p]=H.useState(!1),u=c||!n,d={clientId:o,username:e.mqtt_username,password:t??`YOUR_SECRET`,helloTopic:l(o),commandTopic:M(o)};return W.jsxs(W.Fragment,{children:[W.jsxs(`p`,{className:`text-muted`,children:[`The credential `,W.jsx(w,{text:o,wraps:!0}),` is ready.`,` `,t?`The code includes its secret, which the device sends as its password. Copy it now: it will not be shown again.`:`Its secret was shown only once. If you lost it, create a new one. The previous secret stays valid.`]}),W.jsxs(`div`,{className:`flex flex-wrap gap-2 empty:hidden`,children:[!t&&W.jsx(ir,{credential:e,onSecret:r}),n&&W.jsx(v,{isSmall:!0,"aria-expanded":c,onClick:()=>p(!c),children:c?`Hide code`:`Show code`})]}),u&&W.jsx(_,{read:s,skeleton:W.jsx(C,{className:`h-56`}),children:e=>W.jsxs(W.Fragment,{children:[e.length===0&&W.jsx(an,{}),W.jsx(ri,{endpoints:e.length>0?e:ei,login:d})]})}),((i=a.settings)?.protocol_versions===`only_3`||i?.maximum_qos===`0`||i?.retain_available===`no`)&&W.jsx(h,{tone:`warn`,action:W.jsx(ni,{}),children:`This sample uses MQTT 5, QoS 1 and a retained message. At least one of these is disabled for this tenant.`})]})}function ni(){return W.jsx(y,{isSmall:!0,link:{to:`/tenants/$tenant/settings`,params:{tenant:O().slug}},children:`View settings`})}function ri({endpoints:e,login:t}){let[n]=A(`code`),[r]=A(`tls`),i=de(),a=ur.filter(({canUse:t})=>e.some(t)),o=n===m.value?void 0:a.find(({id:e})=>e===n)??a[0],s=o?e.filter(o.canUse):[],{secure:c,plain:p}=st(s),u=lt(s,r===void 0?void 0:r!==`off`);return W.jsxs(W.Fragment,{children:[W.jsxs(`div`,{className:`flex flex-wrap justify-between gap-2`,children:[W.jsx(ie,{label:`Language`,choices:[...a.map(({id:e,title:t})=>({value:e,label:t})),m],value:o?.id??m.value,onChange:e=>i({code:e},{replace:!0})}),c&&p&&W.jsx(ie,{label:`Encryption`,choices:dr,value:u===c?`on`:`off`,onChange:e=>i({tls:e},{replace:!0})})]}),o&&u?W.jsx(ii,{language:o,device:{...t,endpoint:u}}):W.jsx(ai,{endpoints:e,login:t})]})}function ii({language:e,device:t}){let{code:n,instruction:r,trust:i,isForBoard:a}=e,o=N(t.endpoint);return W.jsxs(W.Fragment,{children:[a&&ot(t.endpoint)&&W.jsxs(h,{tone:`warn`,title:`Other devices cannot reach this host`,children:[W.jsx(w,{text:t.endpoint.host}),` works only on the computer that runs the broker. Forward a port of your network to it, and put that address into the code.`]}),W.jsx(`div`,{className:`[tab-size:4] [&_pre]:max-h-72`,children:W.jsx(oe,{text:n(t),what:`the code`,syntax:e.syntax},e.id)}),W.jsxs(`p`,{className:`text-muted text-xs`,children:[W.jsx($,{text:r}),` `,o&&W.jsx($,{text:i}),!o&&!ot(t.endpoint)&&`Without TLS, the secret is sent unencrypted.`]})]})}function ai({endpoints:e,login:t}){let n={"Client ID":t.clientId,Username:t.username,Password:t.password,"Publish to":t.helloTopic,"Subscribe to":t.commandTopic};return W.jsx(j,{className:`bg-canvas!`,children:W.jsxs(ne,{children:[W.jsx(te,{name:`Broker URL`,children:e.map(({url:e})=>W.jsx(`div`,{className:`py-0.5 first:pt-0 last:pb-0`,children:W.jsx(S,{text:e,wraps:!0})},e))}),Object.entries(n).map(([e,t])=>W.jsx(te,{name:e,children:W.jsx(S,{text:t,wraps:!0})},e))]})})}var oi=256;function si(e){return{hello:`devices/${e}/hello`,commands:`devices/${e}/commands`}}function ci(e){if(/[/+#]/.test(e))return`The username is used in topics, so it cannot contain /, + or #.`;if(new TextEncoder().encode(e).length>oi)return`Use at most ${oi} bytes.`}function li(e){let t=1;for(;e.includes(`sensor-${t}`);)t++;return`sensor-${t}`}function ui(e,{username:t,updated_at:n},r){let i=Math.max(...[n,...r].map(e=>Date.parse(e))),a=e.filter(({last_at:e})=>Date.parse(e)>=i);return a.find(e=>e.username===t||e.client_id===t)??(r.length===0?a.find(({cause:e})=>e===`unknown_user`):void 0)}function di({name:e,client:t,message:n,hasConnected:r}){if(!k(`messages:read`))return W.jsx(h,{children:`Viewing messages requires the messages:read scope.`});if(!r)return W.jsx(`p`,{className:`text-muted`,children:`See your device's first message and send a reply.`});if(!n)return W.jsx(J,{state:`waiting`,children:`Waiting for the first message.`});let i=si(e);return W.jsxs(`div`,{className:`mt-1 grid gap-3 md:grid-cols-2`,children:[W.jsxs(j,{className:`flex flex-col gap-3`,children:[W.jsxs(`div`,{children:[W.jsxs(`h3`,{className:`font-medium`,children:[`Received `,W.jsx(ce,{at:n.at})]}),W.jsx(`p`,{className:`text-muted`,children:W.jsx(w,{text:n.topic,wraps:!0})})]}),W.jsx(on,{bytes:n.bytes,size:n.size})]}),W.jsx(j,{className:`flex flex-col gap-3`,children:W.jsx(ea,{client:t,topic:n.topic===i.hello?i.commands:M(e)})})]})}function ea({topic:e,client:t}){let n=O().id,[r,i]=H.useState(`Hello from the console`),[a,o]=H.useState();return W.jsxs(W.Fragment,{children:[W.jsx(et,{send:t=>t.publishMessage(n,{topic:e,payload:r}),onDone:({data:e})=>o(e.outcome),submit:`Send reply`,needs:`messages:write`,children:W.jsx(K,{label:`Your message`,hint:W.jsxs(W.Fragment,{children:[`Publishes to `,W.jsx(w,{text:e,wraps:!0}),`.`]}),pointer:`/payload`,isMono:!0,value:r,onChange:i})}),a&&W.jsx(ta,{outcome:a,topic:e,client:t})]})}function ta({outcome:e,topic:t,client:n}){let r=O().slug;if(e===`no_receivers`){let e={client_id:n?.client_id,topic:t};return W.jsx(h,{tone:`warn`,action:n&&W.jsx(y,{isSmall:!0,link:{to:`/tenants/$tenant/explain`,params:{tenant:r},search:e},children:`Find out why`}),children:`This topic has no subscribers. Start the device and try again.`})}return n?.online===!1&&n.queued_messages>0?W.jsx(h,{children:`The device is offline. The message is queued until it reconnects.`}):W.jsx(h,{tone:`good`,children:`Message sent. Check your device's output.`})}function na({name:e}){let t=O().slug;return W.jsx(it,{title:`Next steps`,children:W.jsx(`ul`,{className:`grid gap-3 sm:grid-cols-2`,children:[{title:`Restrict permissions`,text:`Without a policy, a device can use every topic.`,icon:a,link:{to:`/tenants/$tenant/credentials`,search:{credential:e}}},{title:`Open web client`,text:`Publish and subscribe from your browser.`,icon:d,link:{to:`/tenants/$tenant/workbench`}},{title:`Set up webhooks`,text:`Notify your backend when devices connect and disconnect.`,icon:s,link:{to:`/tenants/$tenant/webhooks`}},{title:`Monitor your tenant`,text:`The overview shows connections, messages and limits.`,icon:c,link:{to:`/tenants/$tenant`}}].map(({title:e,text:n,icon:r,link:i})=>W.jsx(`li`,{children:W.jsxs(o,{...i,params:{tenant:t},activeOptions:{exact:!0},className:`flex h-full gap-3 rounded-lg border p-4 hover:bg-canvas`,children:[W.jsx(r,{className:`mt-0.5 size-4 shrink-0 text-muted`}),W.jsxs(`span`,{children:[W.jsx(`span`,{className:`block font-medium`,children:e}),W.jsx(`span`,{className:`text-muted`,children:n})]})]})},e))})})}var ra=1500,ia=5e3,aa=2e3;function oa({username:e,updated_at:t},n,r){let i=Math.max(Date.parse(t),r?Date.parse(r.at):0),a=({client_id:t,topic:r})=>t===(n?.client_id??e)||r===l(e);return(cn(`client`).data?.drops??[]).filter(e=>e.kind===`publish`&&a(e)&&Date.parse(e.last_at)>=i)}async function sa(e,t,n,r){let i=await e.listClients(t,{username:n,signal:r}).page();return i.data.length===0&&i.next_cursor&&(i=await e.listClients(t,{username:n,prefix:n,signal:r}).page()),{client:function(e,t){let n=e.filter(({client_id:e})=>!sn(e)),r=[...n.filter(({client_id:e})=>e===t),...n];return r.find(({online:e})=>e)??r[0]}(i.data,n),nodesMissing:i.nodes_missing}}async function ca(e,t,{username:n,created_at:r},i){let a=async n=>(await e.listRetainedMessages(t,{filter:n,signal:i}).page()).data[0],o=await a(l(n))??await a(si(n).hello);if(!(!o||Date.parse(o.stored_at)<Date.parse(r)-aa))return{topic:o.topic,bytes:B(o),size:o.size,at:o.stored_at}}function la(e){let{kind:t,packet:n,topic:r,payload_bytes:i,at:a}=e;if(t===`received`&&n===`PUBLISH`&&r)return{topic:r,bytes:B(e),size:i??0,at:a}}function ua({credential:e,secret:t,browser:n,onSecret:r}){let i=e.username,a=function(e){let t=O().id,n=k(`messages:read`),r=async(r,i)=>{let[{client:a,nodesMissing:o},s,c]=await Promise.all([sa(r,t,e.username,i),n?ca(r,t,e,i):void 0,r.listConnectAttempts(t,{signal:i}).page()]),p=[a?.since,s?.at].filter(e=>e!=null);return{client:a,refusal:a?.online?void 0:ui(c.data,e,p),hello:s,nodesMissing:o}},i=[`deviceProgress`,t,e.id,e.updated_at];return D(i,r,{refreshMs:ra,keepsFormer:!0})}(e),{client:o,hello:s}=a.data??{},c=function(e){let t=O().id,n=k(`messages:read`),r=le(),[i,a]=H.useState(),[o,s]=H.useState(0),{kind:c}=tt(e!==void 0&&n&&!r&&!i?`${o} ${e}`:void 0,(n,r)=>n.streamTrace(t,{clientId:e,signal:r}),e=>a(t=>t??e.map(la).find(e=>e!==void 0)));return H.useEffect(()=>{if(c!==`ended`&&c!==`failed`)return;let e=setTimeout(()=>s(e=>e+1),ia);return()=>clearTimeout(e)},[c]),i}(o?.online&&!s?o.client_id:void 0),p=s??c,u=!!(o??p??e.last_used_at),d=oa(e,o,s),I=p!==void 0&&d.length===0,z=n.run?.isActive??!1;return W.jsxs(W.Fragment,{children:[W.jsxs(or,{children:[W.jsx(q,{number:1,title:b.create,state:`done`,children:W.jsx(ti,{credential:e,secret:t,onSecret:r,isFolded:n.run!==void 0||!t})}),W.jsxs(q,{number:2,title:b.connect,state:u?`done`:`current`,children:[W.jsx(_,{read:a,skeleton:W.jsx(C,{className:`h-16`}),children:({refusal:t,nodesMissing:n})=>W.jsxs(W.Fragment,{children:[W.jsx(cr,{name:i,client:o,hasConnected:u,nodesMissing:n,isPlayed:z}),t&&W.jsx(lr,{attempt:t,credential:e,onSecret:r})]})}),n.run&&W.jsx(tr,{run:n.run,onStop:n.stop}),a.data&&!o?.online&&!z&&W.jsx(nr,{credential:e,secret:t,onPlay:n.play})]}),W.jsxs(q,{number:3,title:b.message,state:I?`done`:u?`current`:`later`,children:[W.jsx(tn,{drops:d}),W.jsx(di,{name:i,client:o,message:p,hasConnected:u})]})]}),p&&W.jsx(na,{name:i})]})}var da=500;function eo({onSecret:e,onPlay:t}){let n=O().id,r=D([`proposedDeviceName`,n],async(e,t)=>{let{data:r}=await e.listCredentials(n,{prefix:`sensor-`,limit:da,signal:t}).page();return li(r.map(({username:e})=>e))}),[i,a]=H.useState(),o=i??r.data??li([]),s=t=>{a(t.username),e(t)},c=e=>{s(e),t(e)},p=e=>to(e,n,o.trim());return W.jsxs(or,{children:[W.jsxs(q,{number:1,title:b.create,state:`current`,children:[W.jsx(`p`,{className:`text-muted`,children:`Each device connects with its own credential: a username and a secret. Once connected, it appears under Clients.`}),W.jsxs(`div`,{className:`grid gap-3 md:grid-cols-[3fr_2fr]`,children:[W.jsx(j,{children:W.jsx(et,{send:p,onDone:s,submit:`Create credential`,needs:`credentials:write`,children:W.jsx(K,{label:`Username`,pointer:`/username`,isMono:!0,value:o,onChange:a})})}),W.jsxs(j,{className:`flex flex-col items-start gap-1.5 bg-canvas!`,children:[W.jsx(`p`,{className:`font-medium`,children:`No device yet?`}),W.jsxs(G,{children:[W.jsx(`p`,{className:`mb-2 grow text-muted`,children:`Simulate one in your browser, over a real MQTT connection.`}),W.jsx(T,{icon:z,send:p,onDone:c,children:`Simulate device`})]})]})]})]}),W.jsx(q,{number:2,title:b.connect,state:`later`,children:W.jsx(`p`,{className:`text-muted`,children:`Get sample code for Mosquitto, Python, Node.js, Go, Arduino, ESP-IDF and curl.`})}),W.jsx(q,{number:3,title:b.message,state:`later`,children:W.jsx(`p`,{className:`text-muted`,children:`See your device's first message and send a reply.`})})]})}async function to(e,t,n){let r=ci(n);if(r)throw new rt(`/username`,r);let i=async r=>(await e.createCredential(t,{username:n,labels:{[F.name]:F.value},policy:r},g)).data;try{return await i().catch(e=>{if(!(e instanceof V&&e.errors.some(({code:e})=>e===`policy_needed`)))throw e;return i({statements:[...R]})})}catch(e){throw e instanceof V&&e.code===`username_taken`?new rt(`/username`,`A credential with this username already exists.`):e}}var no=`Get started`;function ro(){return k(`credentials:write`)?W.jsx(io,{}):W.jsx(E,{title:no,children:W.jsxs(re,{icon:ct,title:`Permission required`,children:[ee(`credentials:write`),` Ask an owner or administrator for access.`]})})}function io(){let e=O().id,[t]=A(`device`),n=A(`new`)[0]!==void 0,r=de(),[i,a]=H.useState(),o=function(){let e=O().id,[t,n]=H.useState(),r=H.useRef(void 0);return H.useEffect(()=>()=>r.current?.abort(),[]),{run:t,play:t=>{r.current?.abort();let i=new AbortController;r.current=i;let a=(e,t=!0)=>{i.signal.aborted||n(n=>n&&{...U(n,e),isActive:t})},o=e=>{a(e,!1),i.abort()};n({credential:t.id,isActive:!0,lines:[]}),un(e,t,{print:a,end:o,signal:i.signal}).catch(e=>o(se(L(e)).detail))},stop:()=>{r.current?.abort(),n(e=>e&&{...U(e,`disconnected`),isActive:!1})}}}(),s=D([`startDevice`,e,n,t],async(r,i)=>n?null:oo(r,e,t,i),{keepsFormer:!0}),c=e=>{a(e),r({device:e.username,new:void 0},{replace:!0})},p=s.data&&W.jsx(y,{icon:I,link:nt({new:``,device:void 0}),children:`Connect another device`});return W.jsx(E,{title:no,description:`Connect a device, see its first message, and send a reply.`,actions:p,children:W.jsx(_,{read:s,skeleton:W.jsx(C,{className:`h-96`}),children:e=>e?W.jsx(ua,{credential:e,secret:i?.id===e.id?i.secret:void 0,browser:ao(o,e),onSecret:c},e.id):W.jsx(eo,{onSecret:c,onPlay:o.play})})})}function ao(e,{id:t}){return e.run?.credential===t?e:{...e,run:void 0}}async function oo(e,t,n,r){if(n&&ci(n))return null;let i=n?{username:n}:{label:`${F.name}=${F.value}`},{data:a}=await e.listCredentials(t,{...i,signal:r}).page();return a.toSorted((e,t)=>Date.parse(t.created_at)-Date.parse(e.created_at))[0]??null}export{ro as StartPage};