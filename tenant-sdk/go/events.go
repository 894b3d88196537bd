package tessera

import "encoding/json/jsontext"

// UnmarshalJSON implements [encoding/json.Unmarshaler]. A new type of event may give a known name another kind of value. Such a
// member is left out, because an error would stop a stream, a list or a webhook at that event for good.
func (d *EventData) UnmarshalJSON(data []byte) error {
	type plain EventData
	if unmarshal(data, (*plain)(d)) == nil {
		return nil
	}
	// The failure has left pointers to zero in the members that do not fit.
	*d = EventData{}
	var members map[string]jsontext.Value
	if unmarshal(data, &members) != nil {
		// Details that are no object have no known members.
		return nil
	}
	for name, value := range members {
		extended := plain(*d)
		member, err := marshal(map[string]jsontext.Value{name: value})
		if err == nil && unmarshal(member, &extended) == nil {
			*d = EventData(extended)
		}
	}
	return nil
}
