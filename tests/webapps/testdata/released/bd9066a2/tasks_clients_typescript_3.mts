import type { Client } from "weir";

export function showIdeas(store: Client, scope_id: string) {
    const query = { type: "idea", scope_id, referrers: "vote:data.idea", expand: "data.author" };
    const watch = store.watch(query, (page) => console.log(page.items, page.included), { onError: console.warn });
    return () => watch.close();
}
