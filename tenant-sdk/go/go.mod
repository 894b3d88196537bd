module tessera.internal/tessera

go 1.27.0
