variable "control_url" {
  description = "The address of the control plane, or of the load balancer in front of several."
  type        = string
}

variable "private_ip" {
  description = "The node's address for other nodes (port 7882) and for monitoring (port 7881)."
  type        = string

  validation {
    condition     = can(cidrhost("${var.private_ip}/32", 0))
    error_message = "It must be an IP address."
  }
}

variable "zone" {
  description = "The machine's zone, such as eu-central-1a. The copies of a tenant are kept in different zones."
  type        = string
  default     = null
}

variable "listeners" {
  description = "The ports for devices. Those with TLS use /etc/tessera/tls.pem and tls.key."
  type = list(object({
    on                      = string
    ask_client_certificates = optional(bool, false)
    proxies                 = optional(list(string), [])
  }))
  default  = [{ on = "mqtts://0.0.0.0:8883" }]
  nullable = false
}

variable "options" {
  description = "Further keys of node.toml: strings, numbers, booleans, lists or maps. They replace those that the module sets."
  type        = any
  default     = {}

  validation {
    condition     = !contains(keys(var.options), "init-cluster")
    error_message = "init-cluster is for the first start only: after the loss of its disk, the node would begin an empty cluster."
  }
}

variable "program" {
  description = "The path of `tessera` on an image that has only the program. Leave it out if the image has the package."
  type        = string
  default     = null

  validation {
    condition     = var.program == null || can(regex("^/[\\w./-]+$", var.program))
    error_message = "It must be an absolute path of letters, digits and . _ - /"
  }
}
