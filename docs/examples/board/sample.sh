#!/bin/sh -e
# Adds sample users and ideas to the board. It needs the administrator's key in WEIR_TOKEN.
weir() { command "${WEIR_BINARY:-weir}" "$@" -o name; }
board=$(weir scope list --model-key board/board)

# as USER TYPE DATA creates an object on the board in the name of a user, and prints its ID.
as() { weir object create --act-as "$1" --type "$2" --data "$3" --scope-id "$board"; }
user() { printf Correct-Horse-7 | weir user create --display-name "$1" --email "$2" --password -; }
idea() { as "$1" idea '{"author": "'"$2"'", "title": "'"$3"'", "text": "'"$4"'"}'; }
comment() { as "$1" comment '{"author": "'"$2"'", "idea": "'"$3"'", "text": "'"$4"'"}'; }
vote() { as "$1" vote '{"idea": "'"$2"'"}'; }

ann=$(user Ann ann@example.com)
ben=$(user Ben ben@example.com)
sam=$(user Sam sam@example.com)
weir scope add-member "$board" --principal-id "$sam" --role admin

by_ann=$(as "$ann" profile '{"name": "Ann"}')
by_ben=$(as "$ben" profile '{"name": "Ben"}')
by_sam=$(as "$sam" profile '{"name": "Sam from Support"}')

shortcuts=$(idea "$ben" "$by_ben" "Keyboard shortcuts" "I want to move through my inbox without the mouse.")
export=$(idea "$ann" "$by_ann" "Export reports as CSV" "Our café does its accounting in a spreadsheet.")
dark=$(idea "$ann" "$by_ann" "Dark mode" "The white background is too bright at night.")

weir object patch "$shortcuts" --act-as "$sam" --patch '{"status": "done"}'
weir object patch "$dark" --act-as "$sam" --patch '{"status": "planned"}'
comment "$ben" "$by_ben" "$dark" "It should follow the setting of the system."
comment "$sam" "$by_sam" "$dark" "It will. We start next month."
vote "$ann" "$dark"
vote "$ben" "$dark"
vote "$ann" "$export"
