weir object get "$gift" --token-file dan.key || weir object get "$gift" --token-file sam.key || echo 'the declined object is gone'
