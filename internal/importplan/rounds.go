package importplan

// Rounds groups rows so that each one is in a later round than the rows that it needs, which needs has by their
// indexes. In a cycle, one row comes before a row that it needs. Each round has its rows in their order.
func Rounds(needs [][]int) (rounds [][]int) {
	const unseen, open = 0, -1

	// depth has the round of each row, from 1.
	depth := make([]int, len(needs))

	// The stack is explicit, since a chain can be as long as the file.
	type visit struct{ row, next, deepest int }

	for first := range needs {
		if depth[first] != unseen {
			continue
		}

		depth[first] = open
		for stack := []visit{{row: first}}; len(stack) > 0; {
			top := &stack[len(stack)-1]
			if top.next == len(needs[top.row]) {
				depth[top.row] = top.deepest + 1
				stack = stack[:len(stack)-1]

				continue
			}

			if needed := needs[top.row][top.next]; depth[needed] == unseen {
				depth[needed] = open
				stack = append(stack, visit{row: needed})
			} else {
				top.deepest = max(top.deepest, depth[needed])
				top.next++
			}
		}
	}

	for row, n := range depth {
		for len(rounds) < n {
			rounds = append(rounds, nil)
		}

		rounds[n-1] = append(rounds[n-1], row)
	}

	return rounds
}
