// The Terraform provider of Tessera.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/providerserver"

	"terraform-provider-tessera/internal/provider"
)

func main() {
	// The provider is installed from a folder, so its address names no real host.
	options := providerserver.ServeOpts{Address: "tessera.internal/tessera/tessera"}
	if err := providerserver.Serve(context.Background(), provider.New, options); err != nil {
		log.Fatal(err)
	}
}
