import{n as e}from"./rolldown-runtime.js";import{At as o,F as c,L,Qt as i,X as a,dn as t,et as s,fn as n,g,it as u,n as d,p as ee,st as f}from"./libraries.js";import{At as p,Ct as m,D as te,Dt as h,K as ne,Kt as re,M as ie,Mt as P,Nt as _,O as ae,On as v,Qt as y,Sn as oe,T,Tt as x,Ut as se,Wt as S,_t as ce,dn,en as C,g as ue,gn as de,gt as w,j as et,jt as b,lt as E,mn as tt,r as nt,un as D,v as rt,vn as O,vt as it,w as at,xn as k,z}from"./common.js";import{a as j,c as M,i as N,l,n as ot,o as r,r as st,s as I,t as F,u as ct}from"./endpoints.js";import{i as lt,n as ut,o as R,t as dt}from"./connect.js";import{t as en}from"./DropNotices.js";import{n as A,t as tn}from"./NoAddressNotice.js";import{n as nn,t as rn}from"./RefusalMend.js";import{s as B,t as an}from"./Payload.js";import{t as on}from"./clients2.js";import{t as sn}from"./reads2.js";import{i as cn}from"./sdk.js";var V=e(n(),1),ln=300;function H(e,t){let n={id:(e.lines.at(-1)?.id??0)+1,text:t.slice(0,ln)};return{...e,lines:[...e.lines,n].slice(-8)}}async function un(e,t,n){let{print:r,signal:i}=n,{data:a}=await dn().getEndpoints(e,{signal:i}),o=`browser-${Math.random().toString(36).slice(2,8)}`,s=await dt(a.data,await le(e,t,i),o);if(i.aborted)return s.endAsync();er(s,n),r(`connected`),await s.subscribeAsync(M(t.username),{qos:1}),r(`subscribed to ${M(t.username)}`),await s.publishAsync(l(t.username),`Hello from the browser`,{qos:1,retain:!0}),r(`published to ${l(t.username)}`)}async function le(e,t,n){if(t.secret)return t;let r={username:t.username,statements:[...ct]};return(await dn().createToken(e,r,{signal:n})).data}function er(e,{print:t,end:n,signal:r}){r.addEventListener(`abort`,()=>e.end(!0)),e.on(`message`,(e,n)=>t(`received: ${n.toString()}`)),e.on(`disconnect`,({reasonCode:e=0})=>n(lt(e))),e.on(`error`,e=>n(R(e).message)),e.on(`close`,()=>n(`The connection was lost.`))}var U=t();function tr({run:e,onStop:t}){return U.jsxs(`div`,{className:`rounded-lg border bg-canvas`,children:[U.jsxs(`div`,{className:`flex h-9 items-center gap-2 border-b pr-1 pl-3 text-muted text-xs`,children:[U.jsx(u,{className:`size-3.5`}),U.jsx(`span`,{className:`grow font-medium`,children:`The device in this browser`}),e.isActive&&U.jsx(P,{variant:`quiet`,isSmall:!0,icon:ee,onClick:t,children:`Stop`})]}),U.jsx(`div`,{role:`log`,"aria-label":`Output of the device in this browser`,className:`min-h-26 p-3`,children:e.lines.map(({id:e,text:t})=>U.jsx(`p`,{children:U.jsx(b,{text:t,wraps:!0})},e))})]})}function nr({credential:e,secret:t,onPlay:n}){return U.jsx(W,{children:U.jsxs(`div`,{className:`flex flex-wrap items-center gap-x-3 gap-y-1.5`,children:[U.jsx(P,{isSmall:!0,icon:L,needs:t?void 0:`tokens:write`,onClick:()=>n({...e,secret:t}),children:`Try it here`}),U.jsxs(`p`,{className:`text-muted text-xs`,children:[`Simulates the device in this browser.`,` `,!t&&`It uses a temporary token, so the device's secret stays valid.`]})]})})}function W({children:e}){let t=A().data;return!t||ut(t).length>0?e:U.jsx(`p`,{className:`text-muted`,children:`Simulating a device needs a WebSocket address, and none is configured for this page.`})}var G=`Create a new secret`;function rr({credential:{username:e,secrets:t},onSecret:n}){let r=C().id,i={needs:`credentials:write`,send:async t=>(await t.rotateCredentialByQuery(r,e,D)).data,done:`The code has a new secret.`,onDone:n};return t.length<2?U.jsx(E,{isSmall:!0,...i,children:G}):U.jsx(rt,{isSmall:!0,variant:`secondary`,label:G,title:`Revoke the older secret?`,...i,children:`This device already has two secrets. A new one revokes the older of them, and a device that still uses it can no longer connect.`})}var K={create:`Create a device`,connect:`Connect it`,message:`Exchange messages`},ir={done:`bg-good-soft text-good`,current:`bg-accent text-on-accent`,later:`border bg-surface text-muted`};function ar({children:e}){return U.jsx(`ol`,{"aria-label":`Steps`,children:e})}function q({number:e,title:t,state:n,children:r}){let i=V.useId();return U.jsxs(`li`,{"aria-labelledby":i,"aria-current":n===`current`?`step`:void 0,className:`group/step grid grid-cols-[auto_minmax(0,1fr)] gap-x-3 sm:gap-x-4`,children:[U.jsx(`span`,{"aria-hidden":!0,className:`grid size-6 place-items-center rounded-full font-medium text-xs ${ir[n]}`,children:n===`done`?U.jsx(o,{className:`size-3.5`,strokeWidth:3}):e}),U.jsxs(`h2`,{id:i,"aria-live":`polite`,className:`font-semibold text-lg ${n===`later`?`text-muted`:``}`,children:[t,n===`done`&&U.jsx(`span`,{className:`sr-only`,children:` (done)`})]}),U.jsx(`span`,{className:`mx-auto my-1.5 w-px bg-line group-last/step:invisible max-sm:hidden`}),U.jsx(`div`,{className:`flex flex-col gap-3 pt-1.5 pb-8 group-last/step:pb-2 max-sm:col-span-2`,children:r})]})}var or={waiting:`bg-accent`,good:`bg-good`,idle:`border border-control`};function J({state:e,children:t}){let n=!re()&&e===`waiting`;return U.jsxs(`p`,{role:`status`,className:`flex gap-2`,children:[U.jsx(`span`,{className:`mt-1.5 size-2 shrink-0 rounded-full ${or[e]} ${n?`motion-safe:animate-pulse`:``}`}),U.jsx(`span`,{className:`min-w-0`,children:t})]})}function sr({name:e,client:t,hasConnected:n,nodesMissing:r,isPlayed:a}){let o=C().slug,s=U.jsx(b,{text:e,wraps:!0}),c=t&&!a&&U.jsx(i,{to:`/tenants/$tenant/client`,params:{tenant:o},search:{id:t.client_id},className:`link`,children:`Show the client`});return t?.online?U.jsxs(J,{state:`good`,children:[s,` is connected from `,t.address,`, with MQTT `,t.protocol,`. `,c]}):U.jsxs(U.Fragment,{children:[n?U.jsxs(J,{state:`idle`,children:[s,` has logged in, but is offline now. `,c]}):U.jsxs(J,{state:`waiting`,children:[`Waiting for `,s,`. Run its code.`]}),U.jsx(ue,{count:r,consequence:`the device may be connected all the same`})]})}function cr({attempt:e,credential:t,onSecret:n}){let r=t.username,i=e.username===r,a=U.jsxs(U.Fragment,{children:[i?U.jsx(b,{text:r,wraps:!0}):`A device`,` was refused `,U.jsx(at,{at:e.last_at})]}),o=i&&nn(e)?U.jsx(rr,{credential:t,onSecret:n}):U.jsx(rn,{attempt:e});return U.jsx(h,{tone:`bad`,title:a,action:o,children:U.jsx(T,{text:e.explanation})})}function Y(e){return JSON.stringify(e)}function X(e){return`"${e.replace(/["\\?]/g,`\\$&`)}"`}function Z(e){return`If a private authority has signed the server's certificate, name its file in \`${e}\`.`}var Q=({scheme:e})=>[`mqtt`,`mqtts`,`ws`,`wss`].includes(e),lr=[{id:`mosquitto`,title:`mosquitto`,canUse:r,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=N(e)?` --tls-use-os-certs`:``,s=`-V 5 -h ${v(F(e))} -p ${e.port}${o}`,c=`-u ${v(n)} \\
  -P ${v(r)}`;return`mosquitto_pub ${s} ${c} \\
  -q 1 --retain -t ${v(i)} -m 'Hello from mosquitto' &&
mosquitto_sub ${s} ${c} \\
  -i ${v(t)} -c -x 3600 -q 1 -t ${v(a)} -v
`},instruction:"Paste it into a shell. It needs the package `mosquitto-clients`, or `mosquitto` from Homebrew.",trust:Z(`SSL_CERT_FILE`)},{id:`python`,title:`Python`,canUse:Q,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=e.scheme.startsWith(`ws`)?`, transport="websockets"`:``,s=N(e)?`client.tls_set()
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
client.connect(${Y(F(e))}, ${e.port}, clean_start=False, properties=session)
client.loop_forever()
`},instruction:"Save it as `device.py`, and run `python3 -m venv .venv && .venv/bin/pip install 'paho-mqtt>=2' && .venv/bin/python device.py`. Debian and Ubuntu need the package `python3-venv`.",trust:Z(`SSL_CERT_FILE`)},{id:`node`,title:`Node.js`,canUse:Q,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){return`import mqtt from "mqtt";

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
`},instruction:"Save it as `device.mjs`, and run `npm install mqtt && node device.mjs`.",trust:Z(`NODE_EXTRA_CA_CERTS`)},{id:`go`,title:`Go`,canUse:Q,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){return`package main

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
`},instruction:"Save it as `main.go` in a new folder, and run `go mod init device && go mod tidy && go run .` there.",trust:Z(`SSL_CERT_FILE`)},{id:`arduino`,title:`Arduino`,canUse:r,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=t=>N(e)?t:``;return`#include <ArduinoMqttClient.h>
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
  if (!client.connect(${X(F(e))}, ${e.port})) {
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
`},instruction:"This sketch is for an ESP32. Install the library `ArduinoMqttClient`, enter your Wi-Fi name and password, and upload it.",trust:"Paste the root certificate of the server's authority, public or private, into `ROOT_CERTIFICATE`.",isForBoard:!0},{id:`esp-idf`,title:`ESP-IDF`,canUse:Q,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=N(e)?`#include "esp_crt_bundle.h"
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
`},instruction:"Add it to a project of ESP-IDF 5, and call `start_mqtt()` once the network is up.",trust:"If a private authority has signed the server's certificate, replace the line with `crt_bundle_attach` by `.broker.verification.certificate`, set to the authority's certificate as PEM text.",isForBoard:!0},{id:`curl`,title:`curl`,canUse:({http_url:e})=>e!=null,code:function({endpoint:e,username:t,password:n,helloTopic:r}){let i={topic:r,payload:`Hello from curl`,retain:!0};return`curl ${v(`${e.http_url}/v1/messages`)} \\
  --user ${v(`${t}:${n}`)} \\
  --header 'content-type: application/json' \\
  --data ${v(JSON.stringify(i))}
`},instruction:`Paste it into a shell. HTTP only publishes, so a message back needs one of the MQTT clients.`,trust:Z(`CURL_CA_BUNDLE`)}],$={value:`other`,label:`Other`},ur=[{value:`on`,label:`TLS`},{value:`off`,label:`No TLS`}],dr=[{scheme:`mqtts`,host:`YOUR_BROKER_HOST`,port:8883,url:`mqtts://YOUR_BROKER_HOST:8883`},{scheme:`mqtt`,host:`YOUR_BROKER_HOST`,port:1883,url:`mqtt://YOUR_BROKER_HOST:1883`}];function ei({credential:e,secret:t,isFolded:n,onSecret:r}){var i;let a=C(),o=e.username,s=A(),[c,g]=V.useState(!1),u=c||!n,d={clientId:o,username:e.mqtt_username,password:t??`YOUR_SECRET`,helloTopic:l(o),commandTopic:M(o)};return U.jsxs(U.Fragment,{children:[U.jsxs(`p`,{className:`text-muted`,children:[U.jsx(b,{text:o,wraps:!0}),` has a credential.`,` `,t?`Its secret is in the code. Copy it before you leave this page, because it is not shown again.`:`Its secret was shown only once. If you have lost it, create a new one; the last one stays valid too.`]}),U.jsxs(`div`,{className:`flex flex-wrap gap-2 empty:hidden`,children:[!t&&U.jsx(rr,{credential:e,onSecret:r}),n&&U.jsx(P,{isSmall:!0,"aria-expanded":c,onClick:()=>g(!c),children:c?`Hide the code`:`Show the code`})]}),u&&U.jsx(m,{read:s,skeleton:U.jsx(x,{className:`h-56`}),children:e=>U.jsxs(U.Fragment,{children:[e.length===0&&U.jsx(tn,{}),U.jsx(ni,{endpoints:e.length>0?e:dr,login:d})]})}),((i=a.settings)?.protocol_versions===`only_3`||i?.maximum_qos===`0`||i?.retain_available===`no`)&&U.jsx(h,{tone:`warn`,action:U.jsx(ti,{}),children:`The code uses MQTT 5, QoS 1 and a retained message. This tenant's settings do not allow all of that.`})]})}function ti(){return U.jsx(_,{isSmall:!0,link:{to:`/tenants/$tenant/settings`,params:{tenant:C().slug}},children:`Show the settings`})}function ni({endpoints:e,login:t}){let[n]=O(`code`),[r]=O(`tls`),i=de(),a=lr.filter(({canUse:t})=>e.some(t)),o=n===$.value?void 0:a.find(({id:e})=>e===n)??a[0],s=o?e.filter(o.canUse):[],{secure:c,plain:g}=ot(s),u=st(s,r===void 0?void 0:r!==`off`);return U.jsxs(U.Fragment,{children:[U.jsxs(`div`,{className:`flex flex-wrap justify-between gap-2`,children:[U.jsx(te,{label:`Language`,choices:[...a.map(({id:e,title:t})=>({value:e,label:t})),$],value:o?.id??$.value,onChange:e=>i({code:e},{replace:!0})}),c&&g&&U.jsx(te,{label:`Encryption`,choices:ur,value:u===c?`on`:`off`,onChange:e=>i({tls:e},{replace:!0})})]}),o&&u?U.jsx(ri,{language:o,device:{...t,endpoint:u}}):U.jsx(ii,{endpoints:e,login:t})]})}function ri({language:e,device:t}){let{code:n,instruction:r,trust:i,isForBoard:a}=e,o=N(t.endpoint);return U.jsxs(U.Fragment,{children:[a&&j(t.endpoint)&&U.jsxs(h,{tone:`warn`,title:`A board cannot reach this address`,children:[U.jsx(b,{text:t.endpoint.host}),` works only on the computer that runs the broker. Forward a port of your network to it, and put that address into the code.`]}),U.jsx(`div`,{className:`[tab-size:4] [&_pre]:max-h-72`,children:U.jsx(ae,{text:n(t),what:`the code`},e.id)}),U.jsxs(`p`,{className:`text-muted text-xs`,children:[U.jsx(T,{text:r}),` `,o&&U.jsx(T,{text:i}),!o&&!j(t.endpoint)&&`Without TLS, the network can read the secret.`]})]})}function ii({endpoints:e,login:t}){let n={"Client identifier":t.clientId,"User name":t.username,Password:t.password,"Publish to":t.helloTopic,"Subscribe to":t.commandTopic};return U.jsx(w,{className:`bg-canvas!`,children:U.jsxs(ie,{children:[U.jsx(et,{name:`Address`,children:e.map(({url:e})=>U.jsx(`div`,{className:`py-0.5 first:pt-0 last:pb-0`,children:U.jsx(p,{text:e,wraps:!0})},e))}),Object.entries(n).map(([e,t])=>U.jsx(et,{name:e,children:U.jsx(p,{text:t,wraps:!0})},e))]})})}var ai=256;function oi(e){return{hello:`devices/${e}/hello`,commands:`devices/${e}/commands`}}function si(e){if(/[/+#]/.test(e))return`The name becomes a level of a topic, so it cannot have /, + or #.`;if(new TextEncoder().encode(e).length>ai)return`A name has at most ${ai} bytes.`}function ci(e){let t=1;for(;e.includes(`sensor-${t}`);)t++;return`sensor-${t}`}function li(e,{username:t,updated_at:n},r){let i=Math.max(...[n,...r].map(e=>Date.parse(e))),a=e.filter(({last_at:e})=>Date.parse(e)>=i);return a.find(e=>e.username===t||e.client_id===t)??(r.length===0?a.find(({cause:e})=>e===`unknown_user`):void 0)}function ui({name:e,client:t,message:n,hasConnected:r}){if(!y(`messages:read`))return U.jsx(h,{children:`Showing the message needs the scope messages:read.`});if(!r)return U.jsx(`p`,{className:`text-muted`,children:`Its first message appears here, and you send one back.`});if(!n)return U.jsx(J,{state:`waiting`,children:`Waiting for its first message.`});let i=oi(e);return U.jsxs(`div`,{className:`mt-1 grid gap-3 md:grid-cols-2`,children:[U.jsxs(w,{className:`flex flex-col gap-3`,children:[U.jsxs(`div`,{children:[U.jsxs(`h3`,{className:`font-medium`,children:[`Received `,U.jsx(at,{at:n.at})]}),U.jsx(`p`,{className:`text-muted`,children:U.jsx(b,{text:n.topic,wraps:!0})})]}),U.jsx(an,{bytes:n.bytes,size:n.size})]}),U.jsx(w,{className:`flex flex-col gap-3`,children:U.jsx(di,{client:t,topic:n.topic===i.hello?i.commands:M(e)})})]})}function di({topic:e,client:t}){let n=C().id,[r,i]=V.useState(`Hello from the console`),[a,o]=V.useState();return U.jsxs(U.Fragment,{children:[U.jsx(ne,{send:t=>t.publishMessage(n,{topic:e,payload:r}),onDone:({data:e})=>o(e.outcome),submit:`Send one back`,needs:`messages:write`,children:U.jsx(z,{label:`Your message`,hint:U.jsxs(U.Fragment,{children:[`It is published to `,U.jsx(b,{text:e,wraps:!0}),`.`]}),pointer:`/payload`,isMono:!0,value:r,onChange:i})}),a&&U.jsx(ea,{outcome:a,topic:e,client:t})]})}function ea({outcome:e,topic:t,client:n}){let r=C().slug;if(e===`no_receivers`){let e={client_id:n?.client_id,topic:t};return U.jsx(h,{tone:`warn`,action:n&&U.jsx(_,{isSmall:!0,link:{to:`/tenants/$tenant/explain`,params:{tenant:r},search:e},children:`Find out why`}),children:`Nobody subscribes to this topic. Start the device, and send it again.`})}return n?.online===!1&&n.queued_messages>0?U.jsx(h,{children:`The device is offline. The message waits in its queue until it connects again.`}):U.jsx(h,{tone:`good`,children:`The message is sent. See what the device prints.`})}function ta({name:e}){let t=C().slug;return U.jsx(it,{title:`Where to go next`,children:U.jsx(`ul`,{className:`grid gap-3 sm:grid-cols-2`,children:[{title:`Limit what it may do`,text:`Without a policy, a device may use every topic.`,icon:g,link:{to:`/tenants/$tenant/credentials`,search:{credential:e}}},{title:`Open the workbench`,text:`It is a whole MQTT client in your browser.`,icon:f,link:{to:`/tenants/$tenant/workbench`}},{title:`Tell your backend`,text:`A webhook is called when devices connect and disconnect.`,icon:d,link:{to:`/tenants/$tenant/webhooks`}},{title:`Watch your tenant`,text:`The overview shows connections, messages and limits.`,icon:s,link:{to:`/tenants/$tenant`}}].map(({title:e,text:n,icon:r,link:a})=>U.jsx(`li`,{children:U.jsxs(i,{...a,params:{tenant:t},activeOptions:{exact:!0},className:`flex h-full gap-3 rounded-lg border p-4 hover:bg-canvas`,children:[U.jsx(r,{className:`mt-0.5 size-4 shrink-0 text-muted`}),U.jsxs(`span`,{children:[U.jsx(`span`,{className:`block font-medium`,children:e}),U.jsx(`span`,{className:`text-muted`,children:n})]})]})},e))})})}var na=1500,ra=5e3,ia=2e3;function aa({username:e,updated_at:t},n,r){let i=Math.max(Date.parse(t),r?Date.parse(r.at):0),a=({client_id:t,topic:r})=>t===(n?.client_id??e)||r===l(e);return(sn().data?.drops??[]).filter(e=>e.refused&&a(e)&&Date.parse(e.at)>=i)}async function oa(e,t,n,r){let i=await e.listClients(t,{username:n,signal:r}).page();return i.data.length===0&&i.next_cursor&&(i=await e.listClients(t,{username:n,prefix:n,signal:r}).page()),{client:function(e,t){let n=e.filter(({client_id:e})=>!on(e)),r=[...n.filter(({client_id:e})=>e===t),...n];return r.find(({online:e})=>e)??r[0]}(i.data,n),nodesMissing:i.nodes_missing}}async function sa(e,t,{username:n,created_at:r},i){let a=async n=>(await e.listRetainedMessages(t,{filter:n,signal:i}).page()).data[0],o=await a(l(n))??await a(oi(n).hello);if(!(!o||Date.parse(o.stored_at)<Date.parse(r)-ia))return{topic:o.topic,bytes:B(o),size:o.size,at:o.stored_at}}function ca(e){let{kind:t,packet:n,topic:r,payload_bytes:i,at:a}=e;if(t===`received`&&n===`PUBLISH`&&r)return{topic:r,bytes:B(e),size:i??0,at:a}}function la({credential:e,secret:t,browser:n,onSecret:r}){let i=e.username,a=function(e){let t=C().id,n=y(`messages:read`),r=async(r,i)=>{let[{client:a,nodesMissing:o},s,c]=await Promise.all([oa(r,t,e.username,i),n?sa(r,t,e,i):void 0,r.listConnectAttempts(t,{signal:i}).page()]),g=[a?.since,s?.at].filter(e=>e!=null);return{client:a,refusal:a?.online?void 0:li(c.data,e,g),hello:s,nodesMissing:o}},i=[`deviceProgress`,t,e.id,e.updated_at];return S(i,r,{refreshMs:na,keepsFormer:!0})}(e),{client:o,hello:s}=a.data??{},c=function(e){let t=C().id,n=y(`messages:read`),r=re(),[i,a]=V.useState(),[o,s]=V.useState(0),{kind:c}=nt(e!==void 0&&n&&!r&&!i?`${o} ${e}`:void 0,(n,r)=>n.streamTrace(t,{clientId:e,signal:r}),e=>a(t=>t??e.map(ca).find(e=>e!==void 0)));return V.useEffect(()=>{if(c!==`ended`&&c!==`failed`)return;let e=setTimeout(()=>s(e=>e+1),ra);return()=>clearTimeout(e)},[c]),i}(o?.online&&!s?o.client_id:void 0),g=s??c,u=!!(o??g??e.last_used_at),d=aa(e,o,s),ee=g!==void 0&&d.length===0,f=n.run?.isActive??!1;return U.jsxs(U.Fragment,{children:[U.jsxs(ar,{children:[U.jsx(q,{number:1,title:K.create,state:`done`,children:U.jsx(ei,{credential:e,secret:t,onSecret:r,isFolded:n.run!==void 0||!t})}),U.jsxs(q,{number:2,title:K.connect,state:u?`done`:`current`,children:[U.jsx(m,{read:a,skeleton:U.jsx(x,{className:`h-16`}),children:({refusal:t,nodesMissing:n})=>U.jsxs(U.Fragment,{children:[U.jsx(sr,{name:i,client:o,hasConnected:u,nodesMissing:n,isPlayed:f}),t&&U.jsx(cr,{attempt:t,credential:e,onSecret:r})]})}),n.run&&U.jsx(tr,{run:n.run,onStop:n.stop}),a.data&&!o?.online&&!f&&U.jsx(nr,{credential:e,secret:t,onPlay:n.play})]}),U.jsxs(q,{number:3,title:K.message,state:ee?`done`:u?`current`:`later`,children:[U.jsx(en,{drops:d}),U.jsx(ui,{name:i,client:o,message:g,hasConnected:u})]})]}),g&&U.jsx(ta,{name:i})]})}var ua=500;function da({onSecret:e,onPlay:t}){let n=C().id,r=S([`proposedDeviceName`,n],async(e,t)=>{let{data:r}=await e.listCredentials(n,{prefix:`sensor-`,limit:ua,signal:t}).page();return ci(r.map(({username:e})=>e))}),[i,a]=V.useState(),o=i??r.data??ci([]),s=t=>{a(t.username),e(t)},c=e=>{s(e),t(e)},g=e=>eo(e,n,o.trim());return U.jsxs(ar,{children:[U.jsxs(q,{number:1,title:K.create,state:`current`,children:[U.jsx(`p`,{className:`text-muted`,children:`Each device logs in with a credential of its own: a user name and a secret.`}),U.jsxs(`div`,{className:`grid gap-3 md:grid-cols-[3fr_2fr]`,children:[U.jsx(w,{children:U.jsx(ne,{send:g,onDone:s,submit:`Create the device`,needs:`credentials:write`,children:U.jsx(z,{label:`Name of the device`,pointer:`/username`,isMono:!0,value:o,onChange:a})})}),U.jsxs(w,{className:`flex flex-col items-start gap-1.5 bg-canvas!`,children:[U.jsx(`p`,{className:`font-medium`,children:`No device at hand?`}),U.jsxs(W,{children:[U.jsx(`p`,{className:`mb-2 grow text-muted`,children:`This browser can play one, over a real MQTT connection.`}),U.jsx(E,{icon:L,send:g,onDone:c,children:`Try it here`})]})]})]})]}),U.jsx(q,{number:2,title:K.connect,state:`later`,children:U.jsx(`p`,{className:`text-muted`,children:`You get code to copy, for mosquitto, Python, Node.js, Go, Arduino, ESP-IDF and curl.`})}),U.jsx(q,{number:3,title:K.message,state:`later`,children:U.jsx(`p`,{className:`text-muted`,children:`Its first message appears here, and you send one back.`})})]})}async function eo(e,t,n){let r=si(n);if(r)throw new k(`/username`,r);try{return(await e.createCredential(t,{username:n,labels:{[I.name]:I.value}},D)).data}catch(e){throw e instanceof cn&&e.code===`username_taken`?new k(`/username`,`A credential has this name already. Choose another one.`):e}}var to=`Get started`;function no(){return y(`credentials:write`)?U.jsx(ro,{}):U.jsx(ce,{title:to,children:U.jsx(se,{icon:a,title:`Your role does not allow this`,children:`These steps create a credential for a device, which needs the scope credentials:write. An owner or an administrator can give you another role.`})})}function ro(){let e=C().id,[t]=O(`device`),n=O(`new`)[0]!==void 0,r=de(),[i,a]=V.useState(),o=function(){let e=C().id,[t,n]=V.useState(),r=V.useRef(void 0);return V.useEffect(()=>()=>r.current?.abort(),[]),{run:t,play:t=>{r.current?.abort();let i=new AbortController;r.current=i;let a=(e,t=!0)=>{i.signal.aborted||n(n=>n&&{...H(n,e),isActive:t})},o=e=>{a(e,!1),i.abort()};n({credential:t.id,isActive:!0,lines:[]}),un(e,t,{print:a,end:o,signal:i.signal}).catch(e=>o(oe(R(e)).detail))},stop:()=>{r.current?.abort(),n(e=>e&&{...H(e,`disconnected`),isActive:!1})}}}(),s=S([`startDevice`,e,n,t],async(r,i)=>n?null:ao(r,e,t,i),{keepsFormer:!0}),g=e=>{a(e),r({device:e.username,new:void 0},{replace:!0})},u=s.data&&U.jsx(_,{icon:c,link:tt({new:``,device:void 0}),children:`Add another device`});return U.jsx(ce,{title:to,description:`Connect a device, see its first message, and send one back. The steps tick themselves off.`,isLive:!!s.data,actions:u,children:U.jsx(m,{read:s,skeleton:U.jsx(x,{className:`h-96`}),children:e=>e?U.jsx(la,{credential:e,secret:i?.id===e.id?i.secret:void 0,browser:io(o,e),onSecret:g},e.id):U.jsx(da,{onSecret:g,onPlay:o.play})})})}function io(e,{id:t}){return e.run?.credential===t?e:{...e,run:void 0}}async function ao(e,t,n,r){if(n&&si(n))return null;let i=n?{username:n}:{label:`${I.name}=${I.value}`},{data:a}=await e.listCredentials(t,{...i,signal:r}).page();return a.toSorted((e,t)=>Date.parse(t.created_at)-Date.parse(e.created_at))[0]??null}export{no as StartPage};