variable "machines" {
  description = "The machines, in the order in which they are changed. ssh is a destination for ssh: root, or a user with sudo. The copies of a tenant are kept in different zones."
  type        = list(object({ ssh = string, private_ip = string, zone = optional(string) }))
}

variable "ssh_config_file" {
  description = "A configuration file for ssh, in place of the user's."
  type        = string
  default     = ""
}

variable "package_file" {
  description = "The Debian package of Tessera."
  type        = string
}

variable "secrets_folder" {
  description = "Its files go to /etc/tessera: push.key, server.key, certificates. The state has only a hash of them."
  type        = string

  validation {
    condition     = length(fileset(var.secrets_folder, "{push,server}.key")) == 2
    error_message = "The folder must have the control plane's push.key and server.key."
  }
}

variable "init_cluster" {
  description = "Allows the first machine to begin a new cluster if no machine has data. Set it for the first apply only."
  type        = bool
  default     = false
}

variable "force_upgrade" {
  description = "Restarts nodes although the cluster is not settled. If a node is down, that stops a second one, and the cluster with it."
  type        = bool
  default     = false
}

variable "control_url" {
  description = "The address of the control plane, or of the load balancer in front of several."
  type        = string
}

variable "listeners" {
  description = "As in the module node-config."
  type        = any
  default     = null
}

variable "options" {
  description = "As in the module node-config, but without data-dir."
  type        = any
  default     = {}

  validation {
    condition     = !contains(keys(var.options), "data-dir")
    error_message = "The service can write only to /var/lib/tessera. Mount the disk there."
  }
}
