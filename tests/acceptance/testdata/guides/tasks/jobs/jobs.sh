weir queue get reports -o json
