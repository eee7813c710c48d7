package search

// TakeTurn keeps large loads waiting until release is called.
func (c *Cache) TakeTurn() (release func()) {
	c.turn <- struct{}{}
	return func() { <-c.turn }
}

// Holders returns the number of entries that route changes to shards.
func (c *Cache) Holders() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.holders.numbers)
}
