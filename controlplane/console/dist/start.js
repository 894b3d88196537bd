import{n as e}from"./rolldown-runtime.js";import{Ct as l,Ht as f,I,P as i,X as a,et as o,g as s,n as c,nn as t,nt as u,p,q as ee,tn as n}from"./libraries.js";import{$t as d,Bt as te,Ct as m,Dt as h,Et as g,G as ne,It as _,K as re,L as ie,Mt as ae,Ot as v,Q,R as oe,U,Ut as x,Vt as S,W as se,Zt as C,an,cn,fn as A,ft as T,g as ue,in as de,j as et,jt as tt,k,kt as D,mt as nt,pt as O,r as rt,un as E,w,xt as j,yt as M}from"./common.js";import{i as it,o as N,t as at}from"./connect.js";import{t as ot}from"./clients2.js";import{n as st,t as ct}from"./RefusalMend.js";import{a as lt,i as P,n as ut,o as r,r as dt,t as F}from"./endpoints.js";import{a as L,t as en}from"./Payload.js";import{i as tn}from"./sdk.js";var R=e(t(),1),z={name:`created-with`,value:`get-started`},B=256;function V(e){return`devices/${e}/hello`}function H(e){return`devices/${e}/commands`}function b(e){if(/[/+#]/.test(e))return`The name becomes a level of a topic, so it cannot have /, + or #.`;if(new TextEncoder().encode(e).length>B)return`A name has at most ${B} bytes.`}function nn(e){let t=1;for(;e.includes(`sensor-${t}`);)t++;return`sensor-${t}`}function rn(e,{username:t,updated_at:n},r){let i=Math.max(...[n,...r].map(e=>Date.parse(e))),a=e.filter(({last_at:e})=>Date.parse(e)>=i);return a.find(e=>e.username===t||e.client_id===t)??(r.length===0?a.find(({cause:e})=>e===`unknown_user`):void 0)}var ce=300;function on(e,t){let n={id:(e.lines.at(-1)?.id??0)+1,text:t.slice(0,ce)};return{...e,lines:[...e.lines,n].slice(-8)}}async function sn(e,t,n){let{print:r,signal:i}=n,{data:a}=await an().getEndpoints(e,{signal:i}),o=`browser-${Math.random().toString(36).slice(2,8)}`,s=await at(a.data,t,o);if(i.aborted)return s.endAsync();le(s,n),r(`connected`),await s.subscribeAsync(H(t.username),{qos:1}),r(`subscribed to ${H(t.username)}`),await s.publishAsync(V(t.username),`Hello from the browser`,{qos:1,retain:!0}),r(`published to ${V(t.username)}`)}function le(e,{print:t,end:n,signal:r}){r.addEventListener(`abort`,()=>e.end(!0)),e.on(`message`,(e,n)=>t(`received: ${n.toString()}`)),e.on(`disconnect`,({reasonCode:e=0})=>n(it(e))),e.on(`error`,e=>n(N(e).message)),e.on(`close`,()=>n(`The connection was lost.`))}var W=n();function G({name:e,onSecret:t,children:n=`Create a new secret`,...r}){let i=d().id;return W.jsx(re,{...r,isSmall:!0,needs:`credentials:write`,send:t=>t.rotateCredentialByQuery(i,e,de),done:`The code has a new secret.`,onDone:({data:e})=>t(e),children:n})}function ln({run:e,onStop:t}){return W.jsxs(`div`,{className:`rounded-lg border bg-canvas`,children:[W.jsxs(`div`,{className:`flex h-9 items-center gap-2 border-b pr-1 pl-3 text-muted text-xs`,children:[W.jsx(o,{className:`size-3.5`}),W.jsx(`span`,{className:`grow font-medium`,children:`The device in this browser`}),e.isActive&&W.jsx(v,{variant:`quiet`,isSmall:!0,icon:p,onClick:t,children:`Stop`})]}),W.jsx(`div`,{role:`log`,"aria-label":`Output of the device in this browser`,className:`min-h-26 p-3`,children:e.lines.map(({id:e,text:t})=>W.jsx(`p`,{children:W.jsx(h,{text:t,wraps:!0})},e))})]})}function un({credential:e,secret:t,onSecret:n,onPlay:r}){return W.jsxs(`div`,{className:`flex flex-wrap items-center gap-x-3 gap-y-1.5`,children:[t?W.jsx(v,{isSmall:!0,icon:I,onClick:()=>r({...e,secret:t}),children:`Try it here`}):W.jsx(G,{icon:I,name:e.username,onSecret:e=>{n(e),r(e)},children:`Try it here`}),W.jsxs(`p`,{className:`text-muted text-xs`,children:[`This browser then plays the device`,t?``:`, with a new secret`,`.`]})]})}var K={create:`Create a device`,connect:`Connect it`,message:`Exchange messages`},dn={done:`bg-good-soft text-good`,current:`bg-accent text-on-accent`,later:`border bg-surface text-muted`};function er({children:e}){return W.jsx(`ol`,{"aria-label":`Steps`,children:e})}function q({number:e,title:t,state:n,children:r}){let i=R.useId();return W.jsxs(`li`,{"aria-labelledby":i,"aria-current":n===`current`?`step`:void 0,className:`group/step grid grid-cols-[auto_minmax(0,1fr)] gap-x-3 sm:gap-x-4`,children:[W.jsx(`span`,{"aria-hidden":!0,className:`grid size-6 place-items-center rounded-full font-medium text-xs ${dn[n]}`,children:n===`done`?W.jsx(l,{className:`size-3.5`,strokeWidth:3}):e}),W.jsxs(`h2`,{id:i,"aria-live":`polite`,className:`font-semibold text-lg ${n===`later`?`text-muted`:``}`,children:[t,n===`done`&&W.jsx(`span`,{className:`sr-only`,children:` (done)`})]}),W.jsx(`span`,{className:`mx-auto my-1.5 w-px bg-line group-last/step:invisible max-sm:hidden`}),W.jsx(`div`,{className:`flex flex-col gap-3 pt-1.5 pb-8 group-last/step:pb-2 max-sm:col-span-2`,children:r})]})}var tr={waiting:`bg-accent`,good:`bg-good`,idle:`border border-control`};function J({state:e,children:t}){let n=!x()&&e===`waiting`;return W.jsxs(`p`,{role:`status`,className:`flex gap-2`,children:[W.jsx(`span`,{className:`mt-1.5 size-2 shrink-0 rounded-full ${tr[e]} ${n?`motion-safe:animate-pulse`:``}`}),W.jsx(`span`,{className:`min-w-0`,children:t})]})}function nr({name:e,client:t,hasConnected:n,nodesMissing:r,isPlayed:i}){let a=d().slug,o=W.jsx(h,{text:e,wraps:!0}),s=t&&!i&&W.jsx(f,{to:`/tenants/$tenant/client`,params:{tenant:a},search:{id:t.client_id},className:`link`,children:`Show the client`});return t?.online?W.jsxs(J,{state:`good`,children:[o,` is connected from `,t.address,`, with MQTT `,t.protocol,`. `,s]}):W.jsxs(W.Fragment,{children:[n?W.jsxs(J,{state:`idle`,children:[o,` has logged in, but is offline now. `,s]}):W.jsxs(J,{state:`waiting`,children:[`Waiting for `,o,`. Run its code.`]}),W.jsx(ue,{count:r,consequence:`the device may be connected all the same`})]})}function rr({attempt:e,name:t,onSecret:n}){let r=e.username===t,i=W.jsxs(W.Fragment,{children:[r?W.jsx(h,{text:t,wraps:!0}):`A device`,` was refused `,W.jsx(w,{at:e.last_at})]}),a=r&&st(e)?W.jsx(G,{name:t,onSecret:n}):W.jsx(ct,{attempt:e});return W.jsx(m,{tone:`bad`,title:i,action:a,children:W.jsx(k,{text:e.explanation})})}function Y(e){return`"${e.replace(/["\\?]/g,`\\$&`)}"`}function X(e){return JSON.stringify(e)}var Z=({scheme:e})=>[`mqtt`,`mqtts`,`ws`,`wss`].includes(e),ir=[{id:`mosquitto`,title:`mosquitto`,canUse:r,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=P(e)?` --tls-use-os-certs`:``,s=`-V 5 -h ${_(F(e))} -p ${e.port}${o}`,c=`-u ${_(n)} \\
  -P ${_(r)}`;return`mosquitto_pub ${s} ${c} \\
  -q 1 --retain -t ${_(i)} -m 'Hello from mosquitto' &&
mosquitto_sub ${s} ${c} \\
  -i ${_(t)} -c -x 3600 -q 1 -t ${_(a)} -v
`},instruction:"Paste it into a shell. It needs the package `mosquitto-clients`, or `mosquitto` from Homebrew.",authorityVariable:`SSL_CERT_FILE`},{id:`python`,title:`Python`,canUse:Z,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=e.scheme.startsWith(`ws`)?`, transport="websockets"`:``,s=P(e)?`client.tls_set()
`:``;return`import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

USERNAME = ${X(n)}
PASSWORD = ${X(r)}


def on_connect(client, userdata, flags, reason, properties):
    if reason.is_failure:
        print("refused:", reason)
        return
    print("connected")
    client.subscribe(${X(a)}, qos=1)
    client.publish(${X(i)}, "Hello from Python", qos=1, retain=True)


def on_message(client, userdata, message):
    print("received:", message.payload.decode(errors="replace"))


client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, ${X(t)}, protocol=mqtt.MQTTv5${o})
client.on_connect = on_connect
client.on_message = on_message
client.username_pw_set(USERNAME, PASSWORD)
${s}
session = Properties(PacketTypes.CONNECT)
session.SessionExpiryInterval = 3600  # Commands wait an hour for a device that is offline.
client.connect(${X(F(e))}, ${e.port}, clean_start=False, properties=session)
client.loop_forever()
`},instruction:"Save it as `device.py`, and run `pip install 'paho-mqtt>=2' && python3 device.py`.",authorityVariable:`SSL_CERT_FILE`},{id:`node`,title:`Node.js`,canUse:Z,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){return`import mqtt from "mqtt";

const client = mqtt.connect(${X(e.url)}, {
  protocolVersion: 5,
  clientId: ${X(t)},
  username: ${X(n)},
  password: ${X(r)},
  clean: false,
  properties: { sessionExpiryInterval: 3600 }, // Commands wait an hour for a device that is offline.
  reconnectOnConnackError: true,
});

client.on("connect", () => {
  console.log("connected");
  client.subscribe(${X(a)}, { qos: 1 });
  client.publish(${X(i)}, "Hello from Node.js", { qos: 1, retain: true });
});
client.on("message", (topic, payload) => console.log("received:", payload.toString()));
client.on("error", (error) => console.error(error.message));
`},instruction:"Save it as `device.mjs`, and run `npm install mqtt && node device.mjs`.",authorityVariable:`NODE_EXTRA_CA_CERTS`},{id:`go`,title:`Go`,canUse:Z,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){return`package main

import (
	"context"
	"log"
	"net/url"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"
)

func main() {
	server, err := url.Parse(${X(e.url)})
	if err != nil {
		log.Fatal(err)
	}
	connection, err := autopaho.NewConnection(context.Background(), autopaho.ClientConfig{
		ServerUrls:            []*url.URL{server},
		ConnectUsername:       ${X(n)},
		ConnectPassword:       []byte(${X(r)}),
		KeepAlive:             60,
		SessionExpiryInterval: 3600, // Commands wait an hour for a device that is offline.
		OnConnectionUp:        func(connection *autopaho.ConnectionManager, _ *paho.Connack) { go greet(connection) },
		OnConnectError:        func(err error) { log.Print(err) },
		ClientConfig: paho.ClientConfig{
			ClientID:          ${X(t)},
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
	commands := []paho.SubscribeOptions{{Topic: ${X(a)}, QoS: 1}}
	if _, err := connection.Subscribe(context.Background(), &paho.Subscribe{Subscriptions: commands}); err != nil {
		log.Print(err)
	}
	hello := &paho.Publish{Topic: ${X(i)}, Payload: []byte("Hello from Go"), QoS: 1, Retain: true}
	if _, err := connection.Publish(context.Background(), hello); err != nil {
		log.Print(err)
	}
}

func receive(message paho.PublishReceived) (bool, error) {
	log.Printf("received: %s", message.Packet.Payload)
	return true, nil
}
`},instruction:"Save it as `main.go` in a new folder, and run `go mod init device && go mod tidy && go run .` there.",authorityVariable:`SSL_CERT_FILE`},{id:`esp-idf`,title:`ESP-IDF`,canUse:Z,code:function({endpoint:e,clientId:t,username:n,password:r,helloTopic:i,commandTopic:a}){let o=P(e)?`#include "esp_crt_bundle.h"
`:``,s=P(e)?`        .broker.verification.crt_bundle_attach = esp_crt_bundle_attach,
`:``;return`${o}#include "esp_log.h"
#include "mqtt_client.h"

static const char *TAG = "device";

static void on_event(void *argument, esp_event_base_t base, int32_t id, void *data)
{
    esp_mqtt_event_handle_t event = data;
    if (id == MQTT_EVENT_CONNECTED) {
        ESP_LOGI(TAG, "connected");
        esp_mqtt_client_subscribe(event->client, ${Y(a)}, 1);
        esp_mqtt_client_publish(event->client, ${Y(i)}, "Hello from ESP-IDF", 0, 1, true);
    } else if (id == MQTT_EVENT_DATA) {
        ESP_LOGI(TAG, "received: %.*s", event->data_len, event->data);
    }
}

void start_mqtt(void)
{
    const esp_mqtt_client_config_t config = {
        .broker.address.uri = ${Y(e.url)},
${s}        .credentials.client_id = ${Y(t)},
        .credentials.username = ${Y(n)},
        .credentials.authentication.password = ${Y(r)},
        .session.disable_clean_session = true, // Commands wait for a device that is offline.
    };
    esp_mqtt_client_handle_t client = esp_mqtt_client_init(&config);
    ESP_ERROR_CHECK(esp_mqtt_client_register_event(client, MQTT_EVENT_ANY, on_event, NULL));
    ESP_ERROR_CHECK(esp_mqtt_client_start(client));
}
`},instruction:"Add it to a project of ESP-IDF 5, and call `start_mqtt()` once the network is up."},{id:`curl`,title:`curl`,canUse:({http_url:e})=>e!=null,code:function({endpoint:e,username:t,password:n,helloTopic:r}){let i={topic:r,payload:`Hello from curl`,retain:!0};return`curl ${_(`${e.http_url}/v1/messages`)} \\
  --user ${_(`${t}:${n}`)} \\
  --header 'content-type: application/json' \\
  --data ${_(JSON.stringify(i))}
`},instruction:`Paste it into a shell. HTTP only publishes, so a message back needs one of the MQTT clients.`,authorityVariable:`CURL_CA_BUNDLE`}],y={value:`other`,label:`Other`},ar=[{value:`on`,label:`TLS`},{value:`off`,label:`No TLS`}];function or({credential:e,secret:t,isFolded:n,onSecret:r}){var i;let a=d(),o=e.username,s=S([`getEndpoints`,a.id],(e,t)=>e.getEndpoints(a.id,{signal:t})),[c,l]=R.useState(!1),u=c||!n,p={clientId:o,username:e.mqtt_username,password:t??`YOUR_SECRET`,helloTopic:V(o),commandTopic:H(o)};return W.jsxs(W.Fragment,{children:[W.jsxs(`p`,{className:`text-muted`,children:[W.jsx(h,{text:o,wraps:!0}),` has a credential.`,` `,t?`Its secret is in the code. Copy it before you leave this page, because it is not shown again.`:`Its secret was shown only once. If you have lost it, create a new one; the last one stays valid too.`]}),W.jsxs(`div`,{className:`flex flex-wrap gap-2 empty:hidden`,children:[!t&&W.jsx(G,{name:o,onSecret:r}),n&&W.jsx(v,{isSmall:!0,"aria-expanded":c,onClick:()=>l(!c),children:c?`Hide the code`:`Show the code`})]}),u&&W.jsx(M,{read:s,skeleton:W.jsx(j,{className:`h-56`}),children:({data:e})=>W.jsx(cr,{endpoints:e.data,login:p})}),((i=a.settings)?.protocol_versions===`only_3`||i?.maximum_qos===`0`||i?.retain_available===`no`)&&W.jsx(m,{tone:`warn`,action:W.jsx(sr,{}),children:`The code uses MQTT 5, QoS 1 and a retained message. This tenant's settings do not allow all of that.`})]})}function sr(){return W.jsx(D,{isSmall:!0,link:{to:`/tenants/$tenant/settings`,params:{tenant:d().slug}},children:`Show the settings`})}function cr({endpoints:e,login:t}){let[n]=A(`code`),[r]=A(`tls`),i=E(),a=ir.filter(({canUse:t})=>e.some(t)),o=n===y.value?void 0:a.find(({id:e})=>e===n)??a[0],s=o?e.filter(o.canUse):[],{secure:c,plain:l}=ut(s),u=dt(s,r===void 0?void 0:r!==`off`);return W.jsxs(W.Fragment,{children:[W.jsxs(`div`,{className:`flex flex-wrap justify-between gap-2`,children:[W.jsx(et,{label:`Language`,choices:[...a.map(({id:e,title:t})=>({value:e,label:t})),y],value:o?.id??y.value,onChange:e=>i({code:e},{replace:!0})}),c&&l&&W.jsx(et,{label:`Encryption`,choices:ar,value:u===c?`on`:`off`,onChange:e=>i({tls:e},{replace:!0})})]}),o&&u?W.jsx(lr,{language:o,device:{...t,endpoint:u}}):W.jsx(ur,{endpoints:e,login:t})]})}function lr({language:e,device:t}){let{code:n,instruction:r,authorityVariable:i}=e,a=P(t.endpoint);return W.jsxs(W.Fragment,{children:[W.jsx(`div`,{className:`[tab-size:4] [&_pre]:max-h-72`,children:W.jsx(oe,{text:n(t),what:`the code`},e.id)}),W.jsxs(`p`,{className:`text-muted text-xs`,children:[W.jsx(k,{text:r}),` `,a&&i&&W.jsx(k,{text:`If a private authority has signed the server's certificate, name its file in \`${i}\`.`}),!a&&!lt(t.endpoint)&&`Without TLS, the network can read the secret.`]})]})}function ur({endpoints:e,login:t}){let n={"Client identifier":t.clientId,"User name":t.username,Password:t.password,"Publish to":t.helloTopic,"Subscribe to":t.commandTopic};return W.jsx(T,{className:`bg-canvas!`,children:W.jsxs(se,{children:[W.jsxs(U,{name:`Address`,children:[e.length===0&&W.jsx(ne,{children:`The operator has named none. Ask them where devices connect.`}),e.map(({url:e})=>W.jsx(`div`,{className:`py-0.5 first:pt-0 last:pb-0`,children:W.jsx(g,{text:e,wraps:!0})},e))]}),Object.entries(n).map(([e,t])=>W.jsx(U,{name:e,children:W.jsx(g,{text:t,wraps:!0})},e))]})})}function dr({name:e,client:t,message:n,hasConnected:r}){return C(`messages:read`)?r?n?W.jsxs(`div`,{className:`mt-1 grid gap-3 md:grid-cols-2`,children:[W.jsxs(T,{className:`flex flex-col gap-3`,children:[W.jsxs(`div`,{children:[W.jsxs(`h3`,{className:`font-medium`,children:[`Received `,W.jsx(w,{at:n.at})]}),W.jsx(`p`,{className:`text-muted`,children:W.jsx(h,{text:n.topic,wraps:!0})})]}),W.jsx(en,{bytes:n.bytes,size:n.size})]}),W.jsx(T,{className:`flex flex-col gap-3`,children:W.jsx(ei,{name:e,client:t})})]}):W.jsx(J,{state:`waiting`,children:`Waiting for its first message.`}):W.jsx(`p`,{className:`text-muted`,children:`Its first message appears here, and you send one back.`}):W.jsx(m,{children:`Showing the message needs the scope messages:read.`})}function ei({name:e,client:t}){let n=d().id,r=H(e),[i,a]=R.useState(`Hello from the console`),[o,s]=R.useState();return W.jsxs(W.Fragment,{children:[W.jsx(Q,{send:e=>e.publishMessage(n,{topic:r,payload:i}),onDone:({data:e})=>s(e.outcome),submit:`Send one back`,needs:`messages:write`,children:W.jsx(ie,{label:`Your message`,hint:W.jsxs(W.Fragment,{children:[`It is published to `,W.jsx(h,{text:r,wraps:!0}),`.`]}),pointer:`/payload`,isMono:!0,value:i,onChange:a})}),o&&W.jsx(ti,{outcome:o,topic:r,client:t})]})}function ti({outcome:e,topic:t,client:n}){let r=d().slug;if(e===`no_receivers`){let e={client_id:n?.client_id,topic:t};return W.jsx(m,{tone:`warn`,action:n&&W.jsx(D,{isSmall:!0,link:{to:`/tenants/$tenant/explain`,params:{tenant:r},search:e},children:`Find out why`}),children:`Nobody subscribes to this topic. Start the device, and send it again.`})}return n?.online===!1&&n.queued_messages>0?W.jsx(m,{children:`The device is offline. The message waits in its queue until it connects again.`}):W.jsx(m,{tone:`good`,children:`The message is sent. See what the device prints.`})}function ni({name:e}){let t=d().slug;return W.jsx(nt,{title:`Where to go next`,children:W.jsx(`ul`,{className:`grid gap-3 sm:grid-cols-2`,children:[{title:`Limit what it may do`,text:`Without a policy, a device may use every topic.`,icon:s,link:{to:`/tenants/$tenant/credentials`,search:{credential:e}}},{title:`Open the workbench`,text:`It is a whole MQTT client in your browser.`,icon:u,link:{to:`/tenants/$tenant/workbench`}},{title:`Tell your backend`,text:`A webhook is called when devices connect and disconnect.`,icon:c,link:{to:`/tenants/$tenant/webhooks`}},{title:`Watch your tenant`,text:`The overview shows connections, messages and limits.`,icon:a,link:{to:`/tenants/$tenant`}}].map(({title:e,text:n,icon:r,link:i})=>W.jsx(`li`,{children:W.jsxs(f,{...i,params:{tenant:t},activeOptions:{exact:!0},className:`flex h-full gap-3 rounded-lg border p-4 hover:bg-canvas`,children:[W.jsx(r,{className:`mt-0.5 size-4 shrink-0 text-muted`}),W.jsxs(`span`,{children:[W.jsx(`span`,{className:`block font-medium`,children:e}),W.jsx(`span`,{className:`text-muted`,children:n})]})]})},e))})})}var ri=1500,ii=5e3,ai=2e3;async function oi(e,t,n,r){let i=await e.listClients(t,{username:n,signal:r}).page();return i.data.length===0&&i.next_cursor&&(i=await e.listClients(t,{username:n,prefix:n,signal:r}).page()),{client:function(e,t){let n=e.filter(({client_id:e})=>!ot(e)),r=[...n.filter(({client_id:e})=>e===t),...n];return r.find(({online:e})=>e)??r[0]}(i.data,n),nodesMissing:i.nodes_missing}}async function si(e,t,{username:n,created_at:r},i){let[a]=(await e.listRetainedMessages(t,{filter:V(n),signal:i}).page()).data;if(!(!a||Date.parse(a.stored_at)<Date.parse(r)-ai))return{topic:a.topic,bytes:L(a),size:a.size,at:a.stored_at}}function ci(e){let{kind:t,packet:n,topic:r,payload_bytes:i,at:a}=e;if(t===`received`&&n===`PUBLISH`&&r)return{topic:r,bytes:L(e),size:i??0,at:a}}function li({credential:e,secret:t,browser:n,onSecret:r}){let i=e.username,a=function(e){let t=d().id,n=C(`messages:read`),r=async(r,i)=>{let[{client:a,nodesMissing:o},s,c]=await Promise.all([oi(r,t,e.username,i),n?si(r,t,e,i):void 0,r.listConnectAttempts(t,{signal:i}).page()]),l=[a?.since,s?.at].filter(e=>e!=null);return{client:a,refusal:a?.online?void 0:rn(c.data,e,l),hello:s,nodesMissing:o}},i=[`deviceProgress`,t,e.id,e.updated_at];return S(i,r,{refreshMs:ri,keepsFormer:!0})}(e),{client:o,hello:s}=a.data??{},c=function(e){let t=d().id,n=C(`messages:read`),r=x(),[i,a]=R.useState(),[o,s]=R.useState(0),{kind:c}=rt(e!==void 0&&n&&!r&&!i?`${o} ${e}`:void 0,(n,r)=>n.streamTrace(t,{clientId:e,signal:r}),e=>a(t=>t??e.map(ci).find(e=>e!==void 0)));return R.useEffect(()=>{if(c!==`ended`&&c!==`failed`)return;let e=setTimeout(()=>s(e=>e+1),ii);return()=>clearTimeout(e)},[c]),i}(o?.online&&!s?o.client_id:void 0),l=s??c,u=!!(o??l??e.last_used_at),p=n.run?.isActive??!1;return W.jsxs(W.Fragment,{children:[W.jsxs(er,{children:[W.jsx(q,{number:1,title:K.create,state:`done`,children:W.jsx(or,{credential:e,secret:t,onSecret:r,isFolded:n.run!==void 0||!t})}),W.jsxs(q,{number:2,title:K.connect,state:u?`done`:`current`,children:[W.jsx(M,{read:a,skeleton:W.jsx(j,{className:`h-16`}),children:({refusal:e,nodesMissing:t})=>W.jsxs(W.Fragment,{children:[W.jsx(nr,{name:i,client:o,hasConnected:u,nodesMissing:t,isPlayed:p}),e&&W.jsx(rr,{attempt:e,name:i,onSecret:r})]})}),n.run&&W.jsx(ln,{run:n.run,onStop:n.stop}),a.data&&!o?.online&&!p&&W.jsx(un,{credential:e,secret:t,onSecret:r,onPlay:n.play})]}),W.jsx(q,{number:3,title:K.message,state:l?`done`:u?`current`:`later`,children:W.jsx(dr,{name:i,client:o,message:l,hasConnected:u})})]}),l&&W.jsx(ni,{name:i})]})}var ui=500;function di({onSecret:e,onPlay:t}){let n=d().id,r=S([`proposedDeviceName`,n],async(e,t)=>{let{data:r}=await e.listCredentials(n,{prefix:`sensor-`,limit:ui,signal:t}).page();return nn(r.map(({username:e})=>e))}),[i,a]=R.useState(),o=i??r.data??nn([]),s=t=>{a(t.username),e(t)},c=e=>{s(e),t(e)},l=e=>ea(e,n,o.trim());return W.jsxs(er,{children:[W.jsxs(q,{number:1,title:K.create,state:`current`,children:[W.jsx(`p`,{className:`text-muted`,children:`Each device logs in with a credential of its own: a user name and a secret.`}),W.jsxs(`div`,{className:`grid gap-3 md:grid-cols-[3fr_2fr]`,children:[W.jsx(T,{children:W.jsx(Q,{send:l,onDone:s,submit:`Create the device`,needs:`credentials:write`,children:W.jsx(ie,{label:`Name of the device`,pointer:`/username`,isMono:!0,value:o,onChange:a})})}),W.jsxs(T,{className:`flex flex-col items-start gap-1.5 bg-canvas!`,children:[W.jsx(`p`,{className:`font-medium`,children:`No device at hand?`}),W.jsx(`p`,{className:`mb-2 grow text-muted`,children:`This browser can play one, over a real MQTT connection.`}),W.jsx(re,{icon:I,send:l,onDone:c,children:`Try it here`})]})]})]}),W.jsx(q,{number:2,title:K.connect,state:`later`,children:W.jsx(`p`,{className:`text-muted`,children:`You get code to copy, for mosquitto, Python, Node.js, Go, ESP-IDF and curl.`})}),W.jsx(q,{number:3,title:K.message,state:`later`,children:W.jsx(`p`,{className:`text-muted`,children:`Its first message appears here, and you send one back.`})})]})}async function ea(e,t,n){let r=b(n);if(r)throw new tt(`/username`,r);try{return(await e.createCredential(t,{username:n,labels:{[z.name]:z.value}},de)).data}catch(e){throw e instanceof tn&&e.code===`username_taken`?new tt(`/username`,`A credential has this name already. Choose another one.`):e}}var $=`Get started`;function ta(){return C(`credentials:write`)?W.jsx(na,{}):W.jsx(O,{title:$,children:W.jsx(te,{icon:ee,title:`Your role does not allow this`,children:`These steps create a credential for a device, which needs the scope credentials:write. An owner or an administrator can give you another role.`})})}function na(){let e=d().id,[t]=A(`device`),n=A(`new`)[0]!==void 0,r=E(),[a,o]=R.useState(),s=function(){let e=d().id,[t,n]=R.useState(),r=R.useRef(void 0);return R.useEffect(()=>()=>r.current?.abort(),[]),{run:t,play:t=>{r.current?.abort();let i=new AbortController;r.current=i;let a=(e,t=!0)=>{i.signal.aborted||n(n=>n&&{...on(n,e),isActive:t})},o=e=>{a(e,!1),i.abort()};n({credential:t.id,isActive:!0,lines:[]}),sn(e,t,{print:a,end:o,signal:i.signal}).catch(e=>o(ae(N(e)).detail))},stop:()=>{r.current?.abort(),n(e=>e&&{...on(e,`disconnected`),isActive:!1})}}}(),c=S([`startDevice`,e,n,t],async(r,i)=>n?null:ia(r,e,t,i),{keepsFormer:!0}),l=e=>{o(e),r({device:e.username,new:void 0},{replace:!0})},u=c.data&&W.jsx(D,{icon:i,link:cn({new:``,device:void 0}),children:`Add another device`});return W.jsx(O,{title:$,description:`Connect a device, see its first message, and send one back. The steps tick themselves off.`,isLive:!!c.data,actions:u,children:W.jsx(M,{read:c,skeleton:W.jsx(j,{className:`h-96`}),children:e=>e?W.jsx(li,{credential:e,secret:a?.id===e.id?a.secret:void 0,browser:ra(s,e),onSecret:l},e.id):W.jsx(di,{onSecret:l,onPlay:s.play})})})}function ra(e,{id:t}){return e.run?.credential===t?e:{...e,run:void 0}}async function ia(e,t,n,r){if(n&&b(n))return null;let i=n?{username:n}:{label:`${z.name}=${z.value}`},{data:a}=await e.listCredentials(t,{...i,signal:r}).page();return a.toSorted((e,t)=>Date.parse(t.created_at)-Date.parse(e.created_at))[0]??null}export{ta as StartPage};