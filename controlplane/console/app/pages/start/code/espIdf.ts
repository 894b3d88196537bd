import { hasTls } from "../../../parts/mqtt/endpoints";
import { type Device, quotedForC } from "./device";

export function espIdf({ endpoint, clientId, username, password, helloTopic, commandTopic }: Device): string {
  const bundle = hasTls(endpoint) ? '#include "esp_crt_bundle.h"\n' : "";
  const verification = hasTls(endpoint)
    ? "        .broker.verification.crt_bundle_attach = esp_crt_bundle_attach,\n"
    : "";
  return `${bundle}#include "esp_log.h"
#include "mqtt_client.h"

static const char *TAG = "device";

static void on_event(void *argument, esp_event_base_t base, int32_t id, void *data)
{
    esp_mqtt_event_handle_t event = data;
    if (id == MQTT_EVENT_CONNECTED) {
        ESP_LOGI(TAG, "connected");
        esp_mqtt_client_subscribe(event->client, ${quotedForC(commandTopic)}, 1);
        esp_mqtt_client_publish(event->client, ${quotedForC(helloTopic)}, "Hello from ESP-IDF", 0, 1, true);
    } else if (id == MQTT_EVENT_DATA) {
        ESP_LOGI(TAG, "received: %.*s", event->data_len, event->data);
    } else if (id == MQTT_EVENT_DISCONNECTED) {
        ESP_LOGW(TAG, "disconnected");
    }
}

void start_mqtt(void)
{
    const esp_mqtt_client_config_t config = {
        .broker.address.uri = ${quotedForC(endpoint.url)},
${verification}        .credentials.client_id = ${quotedForC(clientId)},
        .credentials.username = ${quotedForC(username)},
        .credentials.authentication.password = ${quotedForC(password)},
        .session.disable_clean_session = true, // Commands wait for a device that is offline.
    };
    esp_mqtt_client_handle_t client = esp_mqtt_client_init(&config);
    ESP_ERROR_CHECK(esp_mqtt_client_register_event(client, MQTT_EVENT_ANY, on_event, NULL));
    ESP_ERROR_CHECK(esp_mqtt_client_start(client));
}
`;
}
