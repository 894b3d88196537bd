package tessera

import (
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
)

// jsonOptions refuse text that is not UTF-8, which encoding/json would silently replace. Otherwise they are the rules of
// that package, on which callers rely:
//   - Maps are sorted, so that a call that is repeated with its idempotency key has the same body.
//   - A nil map or slice is null. As an empty one, it would change what a patch does.
//   - The types that are given to [Client.Do] may use omitempty for numbers, or have no tags.
var jsonOptions = json.JoinOptions(jsonv1.DefaultOptionsV1(), jsontext.AllowInvalidUTF8(false), jsontext.EscapeForHTML(false))

func marshal(value any) ([]byte, error) { return json.Marshal(value, jsonOptions) }

func unmarshal(data []byte, into any) error { return json.Unmarshal(data, into, jsonOptions) }
