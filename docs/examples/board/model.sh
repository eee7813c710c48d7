#!/bin/sh -e
# Sets up the board in the cluster at WEIR_SERVER, as its administrator, and prints the ID of the board's scope.
# The argument is the URL of the page. These declarations are all the access control of the board.
page=$1
weir() { command "${WEIR_BINARY:-weir}" "$@" -o name; }

# Anyone reads the board, and each user shares their own objects into it. The members of the scope are the staff.
board=$(weir scope create --name Board)
weir scope update "$board" --public anyone --public-share users > /dev/null

{
    # A profile is the public name of a user. Only its owner can refer to it as an author.
    author='{"path": "data.author", "type": "profile", "owned": true}'
    weir contract set profile --schema '{
        "required": ["name"], "additionalProperties": false,
        "properties": {"name": {"type": "string", "pattern": "^[A-Za-z0-9]+( [A-Za-z0-9]+)*$", "maxLength": 40}}}'
    weir unique create profile name --paths data.name --per cluster --ignore-case
    weir rule create --name "One name for each user" --rule-type quota --effect deny --strict \
        --conditions '{"object_type": "profile", "quota": {"max_count": 1}}' --target-type object_type --target-id profile

    weir contract set idea --references "[$author]" --schema '{
        "required": ["title", "text", "author"], "additionalProperties": false,
        "properties": {
            "title": {"type": "string", "pattern": "\\S", "maxLength": 120},
            "text": {"type": "string", "maxLength": 4000},
            "author": {"type": "string"},
            "status": {"enum": ["open", "planned", "done", "declined"]}}}'

    # Comments and votes are deleted with their idea.
    idea='{"path": "data.idea", "type": "idea", "on_delete": "cascade"}'
    weir contract set comment --references "[$idea, $author]" --schema '{
        "required": ["idea", "text", "author"], "additionalProperties": false,
        "properties": {"idea": {"type": "string"}, "text": {"type": "string", "pattern": "\\S", "maxLength": 4000}, "author": {"type": "string"}}}'

    weir contract set vote --references "[$idea]" --schema '{
        "required": ["idea"], "additionalProperties": false, "properties": {"idea": {"type": "string"}}}'
    weir unique create vote once --paths data.idea --per creator

    weir cluster configure --require-contracts

    deny() { weir rule create --rule-type access --effect deny --strict --target-type object_type "$@"; }
    posts='--target-id profile --target-id idea --target-id comment --target-id vote'

    deny --name "Only the staff set a status" --target-id idea \
        --conditions '{"paths": ["data.status"], "unless_member_of": "'"$board"'"}'

    # Authors cannot change an idea that has its votes, and the staff cannot put words under the name of a user.
    deny --name "Posts do not change" $posts \
        --conditions '{"action": "update", "paths": ["data.name", "data.title", "data.text", "data.author", "data.idea"]}'

    # An owner could restore what the staff have deleted, or add a redaction rule that hides the status from visitors.
    # Without effects, this rule lets the staff undo the deletion of an idea together with its comments and votes.
    deny --name "Only the staff restore posts and add rules" --effects=false $posts \
        --conditions '{"action": ["restore", "rollback", "rule_change"], "unless_member_of": "'"$board"'"}'

    # The files of a post would be public too.
    deny --name "No attachments" --target-id weir.file --conditions '{"action": "create"}'

    weir mail-template set verify --subject "Confirm your address" --text "Open this link to join the board: $page#verify={{token}}"
    weir mail-template set reset --subject "Choose a password" --text "Open this link to choose a password for the board: $page#reset={{token}}"
} > /dev/null

echo "$board"
