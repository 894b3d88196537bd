# MQTT over TLS with client certificates, and WebSocket over TLS on port 443.
image: images.example.com/tessera:0.6.0-dev
secrets:
  platformKey: tessera-platform-key
backup:
  s3Url: s3://backups/tessera
  s3Secret: tessera-s3
  # The public key that `age-keygen -o backup.key` prints.
  recipients: [age1…]
control:
  options: ["--device-url=mqtts://{tenant}.mqtt.example.com:8883"]
node:
  options:
    device-domain: mqtt.example.com
listeners:
  mqtts:
    options:
      client-certificates: { demand: optional }
  wss:
    scheme: wss
    containerPort: 8084
    port: 443
    serviceType: LoadBalancer
