import type { Session } from "weir";

export async function logIn(session: Session, identifier: string, password: string) {
    const { result, challenge_id } = await session.login({ identifier, password });
    if (result === "mfa_required") await session.verify(challenge_id!, { type: "totp", code: prompt("Code") ?? "" });
}
