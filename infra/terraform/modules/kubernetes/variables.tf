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
  description = "Further values of the chart."
  type        = any
  default     = {}
}

variable "timeout_seconds" {
  description = "How long to wait for all pods. A new node copies its data first."
  type        = number
  default     = 1800
}
