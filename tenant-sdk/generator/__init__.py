"""What `tenant-sdk/generate` runs: `model` reads the API documents, and each other module writes one language."""
