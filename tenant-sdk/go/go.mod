module tessera.internal/tessera

go 1.26.0
