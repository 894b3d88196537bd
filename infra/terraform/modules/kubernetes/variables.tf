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
  description = "Begins a new cluster. Set it for the first apply only, with nodes = 1."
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
