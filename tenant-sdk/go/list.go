package tessera

import (
	"context"
	"errors"
	"iter"
)

// pageSize is the largest that the API allows.
const pageSize = "500"

// List is a list that is read page by page. Nothing is sent until a loop asks for it, and each loop begins anew. An error
// is the last thing that a loop gets.
type List[T any] struct {
	pages iter.Seq2[*Page[T], error]
}

// Page is a part of a [List].
type Page[T any] struct {
	// Data may be empty although more pages follow.
	Data []T `json:"data"`
	// NextCursor is the parameter Cursor with which the list goes on. It is empty on the last page.
	NextCursor string `json:"next_cursor"`
	// NodesMissing counts the nodes that were asked and did not respond. Their items may be missing.
	NodesMissing int `json:"nodes_missing"`
}

// All returns the items of all pages.
func (l List[T]) All() iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for page, err := range l.pages {
			if err != nil {
				yield(*new(T), err)
				return
			}
			for _, item := range page.Data {
				if !yield(item, nil) {
					return
				}
			}
		}
	}
}

// Pages returns the pages.
func (l List[T]) Pages() iter.Seq2[*Page[T], error] { return l.pages }

// Collect reads the whole list into memory.
func (l List[T]) Collect() ([]T, error) {
	var items []T
	for page, err := range l.pages {
		if err != nil {
			return nil, err
		}
		items = append(items, page.Data...)
	}
	return items, nil
}

func newList[T any](ctx context.Context, t *transport, r request, opts []Option) List[T] {
	return List[T]{func(yield func(*Page[T], error) bool) {
		prepared, err := r.prepare(opts)
		if err != nil {
			yield(nil, err)
			return
		}
		if !prepared.query.Has("limit") {
			prepared.query.Set("limit", pageSize)
		}
		for {
			page, err := readPage[T](ctx, t, prepared)
			if err != nil {
				yield(nil, err)
				return
			}
			prepared.query.Set("cursor", page.NextCursor)
			if isLast := page.NextCursor == ""; !yield(page, nil) || isLast {
				return
			}
		}
	}}
}

func readPage[T any](ctx context.Context, t *transport, r *request) (*Page[T], error) {
	response, err := t.send(ctx, r)
	if err != nil {
		return nil, err
	}
	page, err := decode[Page[T]](response)
	// Other JSON must not pass for an empty list.
	if err == nil && page.Data == nil {
		return nil, response.unexpected(errors.New("it is no page"))
	}
	return page, err
}
