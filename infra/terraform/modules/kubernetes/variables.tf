variable "name" {
  description = "The name of the release."
  type        = string
  default     = "tessera"
}

variable "namespace" {
  description = "The namespace that has the Secrets."
  type        = string
}

variable "image" {
  description = "The image, with its tag or digest."
  type        = string
}

variable "nodes" {
  description = "The number of data nodes."
  type        = number
  default     = 3
}

variable "init_cluster" {
  description = "Lets an empty volume begin a new cluster without any check. Set it for one apply only, with nodes = 1. Three nodes need only the join secret."
  type        = bool
  default     = false
}

variable "values" {
  description = "Further values of the chart. They must name a place for backups, or say that none are made."
  type        = any

  # The chart itself would ask only during the apply.
  validation {
    condition = anytrue([
      try(tostring(var.values.backup.enabled) == "false", false),
      try(length(var.values.backup.volumeClaim) > 0, false),
      try(length(var.values.backup.s3Url) > 0, false),
    ])
    error_message = "Backups need a place: set backup.volumeClaim or backup.s3Url. To make none, set backup.enabled = false."
  }
}

variable "timeout_seconds" {
  description = "How long to wait for all pods, and for the backup before an upgrade. A new node copies its data first."
  type        = number
  default     = 1800
}
