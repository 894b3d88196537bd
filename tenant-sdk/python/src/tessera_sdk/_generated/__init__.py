# Written by tenant-sdk/generate. Do not edit.
