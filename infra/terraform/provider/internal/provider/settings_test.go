package provider

import "testing"

func TestSettingsWithHalfASurrogatePairAreRefused(t *testing.T) {
	if values, err := (&settings{Values: `{"a": "\ud800"}`}).decode(); err == nil {
		t.Fatalf("got %q", values)
	}
}
