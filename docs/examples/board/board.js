// The page of the board. It checks no permission: model.yaml declares them, and Weir enforces them for each call.
import { Client, Problem, Session, filter, typed } from "./weir/weir.js";

/** @typedef {import("./model.js").Model} Model The types that weir model types generates from model.yaml. */
/** @template {keyof Model} T @typedef {import("./weir/weir.js").model.Item<Model, T>} Item */
/** @template {keyof Model} T @typedef {import("./weir/weir.js").model.Page<Model, T, "data.author">} Page */
/** @typedef {{profile?: Item<"profile">, staff: boolean}} Me */

const PAGE_SIZE = 20;
const VOTES = "vote:data.idea";
const COMMENTS = "comment:data.idea";

/** @type {{server: string}} */
const { server } = await (await fetch("config.json")).json();
const scope = (await new Client(server).scope.list({ model_key: "board/board" })).items[0].id;
const session = new Session(server, { storage: localStorage, org: "none" }); // posts stay personal even if the user belongs to an organization
const store = session.client;
/** @type {import("./weir/weir.js").Typed<Model>} */
const db = typed(store);

/** @type {Me | undefined} The logged-in user. */
let me;
/** @type {Array<{close(): void}>} The watches of the current view. */
let watches = [];
/** @type {{close(): void} | undefined} The watch of the user's profile, which any tab can create. */
let profileWatch;
const watchOptions = { onError: (/** @type {unknown} */ error) => ($("#error").textContent = describe(error)) };

// Elements. Text of users goes only into textContent.

/** @type {(selector: string, within?: ParentNode) => any} */
const $ = (selector, within = document) => within.querySelector(selector);

/** Returns the part of the URL after #, which names the view: search, order, page or idea. */
const view = () => new URLSearchParams(location.hash.slice(1));

/**
 * Closes the open dialog, and opens the one with a form, if given.
 * @param {string} [form]
 */
function openDialog(form) {
    $("dialog[open]")?.close();
    if (form) $(`#${form}`).parentNode.showModal();
}

/**
 * Returns an event handler that shows the failure of its action.
 * @param {() => Promise<unknown>} action
 */
function reporting(action, alert = $("#error")) {
    return async () => {
        alert.textContent = "";
        try {
            await action();
        } catch (error) {
            alert.textContent = describe(error);
        }
    };
}

/** @param {unknown} error */
function describe(error) {
    if (!(error instanceof Problem)) return `The request failed. ${error}`;
    if (error.code === "already-exists") return "That name is taken.";
    if (error.code === "validation-failed") return error.errors.map((item) => `${item.pointer} ${item.detail}`).join("; ") || error.detail;
    return error.detail;
}

/**
 * Runs an action with the fields of a form at each submit.
 * @param {string} id
 * @param {(fields: any) => Promise<unknown>} action
 */
function onSubmit(id, action) {
    const form = $(`#${id}`);
    const submit = reporting(async () => {
        await action(Object.fromEntries(new FormData(form)));
        form.reset();
        form.closest("dialog")?.close();
    }, $("[role=alert]", form));
    form.onsubmit = async (/** @type {Event} */ event) => {
        event.preventDefault();
        $(".primary", form).disabled = true;
        await submit();
        $(".primary", form).disabled = false;
    };
}

// Accounts.

async function loadUser() {
    profileWatch?.close(); // it would list for the next user
    const user = await session.user();
    const staff = user !== null && (await store.access.check({ scope_id: scope, action: "write" })).allowed;
    if (user?.id !== (await session.user())?.id) return; // a later call loads the new user
    profileWatch?.close(); // a concurrent call may have started it
    if (!user) return showUser(undefined);
    const query = { scope_id: scope, owned_only: true, limit: 1 };
    profileWatch = db.profile.watch(query, (page) => showUser({ profile: page.items[0], staff }), watchOptions);
}

/** @param {Me | undefined} user */
function showUser(user) {
    me = user;
    $("#name").textContent = me?.profile?.data.name ?? "";
    $("#logout").hidden = !me;
    for (const button of document.querySelectorAll(".visitor")) button.toggleAttribute("hidden", Boolean(me));
    showView();
}

/** Returns the ID of the user's profile. Without one, it asks for a login or a name, and returns "". */
function author() {
    if (!me?.profile) openDialog(me ? "profile" : "login");
    return me?.profile?.id ?? "";
}

/** Handles the link in an e-mail, and removes its token from the URL. */
async function followMailLink() {
    const verify = view().get("verify");
    const token = verify ?? view().get("reset");
    if (!token) return;
    history.replaceState(null, "", "#");
    if (verify && !(await store.auth.verify({ token })).password_required) {
        $("#notice").textContent = "Your address is confirmed.";
        openDialog("login");
        return;
    }
    $("#reset [name=token]").value = token;
    openDialog("reset");
}

onSubmit("login", async ({ email, password }) => {
    await session.login({ identifier: email, password });
    $("#notice").textContent = "";
});
onSubmit("register", async ({ email, password }) => {
    await store.auth.register({ email, password });
    $("#notice").textContent = "Open the link in your e-mail to confirm your address.";
});
onSubmit("forgot", async ({ email }) => {
    await store.auth.forgot_password({ email });
    $("#notice").textContent = "Open the link in your e-mail to choose a password.";
});
onSubmit("reset", async ({ token, password }) => {
    await store.auth.reset_password({ token, password });
    $("#notice").textContent = "Your password is set. You can log in now.";
});
onSubmit("profile", async ({ name }) => {
    await db.profile.create({ scope_id: scope, data: { name } });
});
$("#logout").onclick = reporting(() => session.logout());

// Ideas, comments and votes.

/** Watches what the URL names: a page of ideas, or one idea with a page of its comments. */
function showView() {
    const idea = view().get("idea");
    const search = view().get("search") || undefined;
    const isNewest = view().get("order") === "newest";
    const board = { scope_id: scope, expand: /** @type {const} */ ("data.author") };
    const paged = { ...board, limit: PAGE_SIZE, offset: (pageNumber() - 1) * PAGE_SIZE };
    const ideas = { referrers: `${VOTES},${COMMENTS}` };

    for (const watch of watches) watch.close();
    if (idea) {
        watches = [
            db.idea.watch({ ...board, ...ideas, filter: filter`id = ${idea}` }, showIdeas, watchOptions),
            db.comment.watch({ ...paged, filter: filter`data.idea = ${idea}`, order: "-created_at" }, showComments, watchOptions),
        ];
    } else {
        const listed = isNewest ? "-created_at" : `-referrers(${VOTES}),-created_at`;
        const order = search ? undefined : listed;
        watches = [db.idea.watch({ ...paged, ...ideas, search, search_in: search && "data.title,data.text", order }, showIdeas, watchOptions)];
    }
    $("#search").words.value = search ?? "";
    $("#search").hidden = Boolean(idea);
    $("#orders").hidden = Boolean(idea || search);
    $("#by-votes").ariaCurrent = String(!isNewest);
    $("#by-time").ariaCurrent = String(isNewest);
    $("#back").hidden = !idea;
    $("#comments").replaceChildren();
}

const pageNumber = () => Math.max(1, parseInt(view().get("page") ?? "") || 1);

/** @param {{has_more: boolean}} page */
function showPageLinks(page) {
    for (const [id, step, exists] of /** @type {const} */ ([["previous", -1, pageNumber() > 1], ["next", 1, page.has_more]])) {
        const target = view();
        target.set("page", String(pageNumber() + step));
        Object.assign($(`#${id}`), { href: `#${target}`, hidden: !exists });
    }
}

/**
 * Replaces only the cards that have changed, so that a live update does not interrupt a click, a selection or an open menu in the others.
 * @param {Element} list
 * @param {Element[]} cards
 */
function showCards(list, cards) {
    const focused = document.activeElement?.id;
    const shown = [...list.children];
    for (const [i, element] of cards.entries()) {
        if (!shown[i]) list.append(element);
        else if (!shown[i].isEqualNode(element)) shown[i].replaceWith(element);
    }
    for (const element of shown.slice(cards.length)) element.remove();
    if (focused) document.getElementById(focused)?.focus();
}

/** @param {Page<"idea">} page */
function showIdeas(page) {
    showCards($("#ideas"), page.items.map((idea) => ideaCard(idea, page)));
    $("#empty").hidden = page.items.length > 0;
    $("#comment").hidden = !view().has("idea") || page.items.length === 0;
    if (!view().has("idea")) showPageLinks(page);
}

/** @param {Page<"comment">} page */
function showComments(page) {
    showCards($("#comments"), page.items.map((comment) => card("#comment-card", comment, page)));
    showPageLinks(page);
}

/**
 * Returns the name that the unique constraint has checked. An author can also offer a reader a profile outside the board: a draft in an
 * environment, or one whose name a rule of the author's own scope replaces.
 * @param {Item<"profile">} [profile]
 */
const publicName = (profile) => (profile?.environment_id || profile?.redacted ? undefined : profile?.data?.name);

/**
 * Fills a template with what ideas and comments have in common.
 * @param {string} template
 * @param {Item<"idea" | "comment">} item
 * @param {Page<"idea"> | Page<"comment">} page
 */
function card(template, item, page) {
    const element = $(template).content.firstElementChild.cloneNode(true);
    element.id = item.id;
    const name = publicName(page.included?.[item.data.author]) ?? "A former user";
    $("p", element).textContent = item.data.text;
    $(".author", element).textContent = `${name}, ${new Date(item.created_at).toLocaleDateString()}`;
    $(".delete", element).hidden = !me?.staff && item.owner_id !== me?.profile?.owner_id;
    $(".delete", element).onclick = reporting(async () => confirm(`Delete this ${item.type}?`) && store.object.delete(item.id));
    return element;
}

/** @param {Item<"idea">} idea @param {Page<"idea">} page */
function ideaCard(idea, page) {
    const element = card("#idea-card", idea, page);
    const href = `#idea=${idea.id}`;
    const comments = idea.referrers?.[COMMENTS]?.count;
    Object.assign($("h2 a", element), { href, textContent: idea.data.title });
    Object.assign($(".comments", element), { href, textContent: comments === 1 ? "1 comment" : `${comments} comments` });

    const votes = idea.referrers?.[VOTES];
    const vote = $(".vote", element);
    Object.assign(vote, { id: `vote-${idea.id}`, textContent: votes?.count, ariaPressed: String(Boolean(votes?.own)) });
    vote.ariaLabel = `Vote for ${idea.data.title}, now ${votes?.count}`;
    vote.value = votes?.own ?? "";
    vote.onclick = reporting(async () => {
        if (!me) return openDialog("login");
        if (vote.value) return store.object.delete(vote.value);
        return db.vote.upsert({ key: "once", scope_id: scope, data: { idea: idea.id } });
    });

    const status = idea.data.status ?? "open";
    const select = $("select", element);
    Object.assign($(".status", element), { textContent: status, hidden: me?.staff }).dataset.status = status;
    Object.assign(select, { id: `status-${idea.id}`, value: status, hidden: !me?.staff });
    select.onchange = reporting(() => db.idea.patch(idea.id, { patch: { status: select.value } }));
    return element;
}

onSubmit("idea", async ({ title, text }) => {
    const idea = await db.idea.create({ scope_id: scope, data: { title, text, author: author() } });
    location.hash = `idea=${idea.id}`;
});
onSubmit("comment", async ({ text }) => {
    await db.comment.create({ scope_id: scope, data: { idea: view().get("idea") ?? "", text, author: author() } });
});
$("#comment .primary").onclick = () => Boolean(author());
$("#suggest").onclick = () => author() && openDialog("idea");
$("#search").onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    location.hash = String(new URLSearchParams({ search: $("#search").words.value.trim() }));
};
for (const button of document.querySelectorAll("button")) {
    if ("opens" in button.dataset) button.onclick = () => openDialog(button.dataset.opens);
}

window.onhashchange = reporting(async () => {
    await followMailLink();
    showView();
});
session.onChange(reporting(loadUser));
await reporting(loadUser)();
await reporting(followMailLink)();
