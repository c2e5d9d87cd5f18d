package search

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// dice makes all random choices of a search.
type dice struct {
	*rand.Rand
	decks map[string][]int
}

// deal draws without replacement from the deck with that name and these cards, so that a few
// draws cover them all. A card that is listed twice is dealt twice as often.
func deal[T any](d dice, name string, cards ...T) T {
	name = fmt.Sprint(name, cards)
	deck := d.decks[name]
	if len(deck) == 0 {
		deck = d.Perm(len(cards))
	}
	d.decks[name] = deck[1:]
	return cards[deck[0]]
}

func pick[T any](d dice, choices ...T) T { return choices[d.IntN(len(choices))] }

// around draws log-uniformly between two multiples of a duration.
func (d dice) around(unit time.Duration, low, high float64) time.Duration {
	const grain = 10 * time.Millisecond
	return max(grain, time.Duration(float64(unit)*low*math.Pow(high/low, d.Float64())).Round(grain))
}
