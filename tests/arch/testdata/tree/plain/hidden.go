package plain

func conditions(m map[int]int, list []int, n int, done bool, end func()) {
	if end(); done { // want hidden-statement
	} else if n++; done { // want hidden-statement
	} else if m[0] = n; m[1] > 0 { // want hidden-statement
	} else if n, done = 1, true; done { // want hidden-statement
	} else if v := m[0]; done { // want hidden-statement
		n = v
	} else if v, ok := m[0]; ok {
		n = v
	} else if n++; n > 1 { // want hidden-statement
	} else if n *= 2; n > 1 { // want hidden-statement
	} else if list = append(list, n); len(list) > 1 { // want hidden-statement
	} else if m[0], n = 1, 2; m[0] > n {
	}
}

func others(n int, done bool, end func()) {
	switch end(); { // want hidden-statement
	case done:
	}
	switch v := n + 1; {
	case v > 1:
	}
	for end(); done; { // want hidden-statement
	}
	for n = 0; ; n++ {
	}
	for i := 0; ; {
		i++
	}
}
