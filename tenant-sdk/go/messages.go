package tessera

// The values of Outcome in a [PublishResult]. Only a message of a batch can have the last two.
const (
	OutcomeAccepted    = "accepted"
	OutcomeNoReceivers = "no_receivers"
	OutcomeRefused     = "refused"
	OutcomeUnknown     = "unknown"
)

// Bytes returns the payload, whether it has come as text or not.
func (m *ReceivedMessage) Bytes() []byte { return bytesOf(m.Payload, m.BinaryPayload) }

// Bytes returns the part of the payload that the response has, whether it has come as text or not. Size is that of the whole.
func (m *StoredMessage) Bytes() []byte { return bytesOf(m.Payload, m.BinaryPayload) }

// Bytes returns the payload, whether it has come as text or not.
func (m *IntegrationMessage) Bytes() []byte { return bytesOf(m.Payload, m.BinaryPayload) }

// Bytes returns the beginning of the payload, whether it has come as text or not. Size is that of the whole.
func (m *DeadLetter) Bytes() []byte { return bytesOf(m.Payload, m.BinaryPayload) }

func bytesOf(text string, binary []byte) []byte {
	if binary != nil {
		return binary
	}
	return []byte(text)
}
