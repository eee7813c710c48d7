echo "viewer is editor: $(weir tuple check --subject-type usr --subject-id "$ann" --relation editor --object-type doc --object-id "$doc" -o jsonpath=.allowed)"
