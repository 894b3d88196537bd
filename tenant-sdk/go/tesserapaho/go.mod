module tessera.internal/tessera/tesserapaho

go 1.27.0

require (
	github.com/eclipse/paho.golang v0.24.0
	tessera.internal/tessera v0.6.0-dev
)

require (
	github.com/gorilla/websocket v1.5.3 // indirect
	golang.org/x/net v0.65.0 // indirect
)

replace tessera.internal/tessera => ../
