// Questions to the server that the page comes from.

export class Refused extends Error {
  constructor(readonly status: number, message: string, readonly answer: unknown) {
    super(message);
  }
}

const PATIENCE_MS = 10_000;
// A proxy may serve the page below a path.
const BASE = location.origin + location.pathname.replace(/\/$/, "");

// All that is shown is asked for again at once.
export const refresh = (): boolean => dispatchEvent(new Event("refresh"));

// Of a login. It lives as long as the page and is in no cookie: no other page can use it.
let token = "";
// The server's reason for ending the last login, if it did.
export let loginEnded = "";
export function useToken(value: string, reason = ""): void {
  token = value;
  loginEnded = reason;
  refresh(); // rights differ
}

// Since when the server does not answer; 0: it does.
export let silentSince = 0;
function heard(something: boolean): void {
  const since = something ? 0 : silentSince || Date.now();
  if (since === silentSince) return;
  silentSince = since;
  dispatchEvent(new Event("silence"));
}

// The answer to a GET, or to a POST of `body`. Throws what went wrong, in words for the reader.
export async function ask(path: string, body?: object): Promise<Response> {
  const headers: Record<string, string> = {};
  if (token) headers["X-Conclave-Token"] = token; // a proxy may use Authorization itself
  if (body) headers["Content-Type"] = "application/json";
  const patience = new AbortController(), timer = setTimeout(() => patience.abort(), PATIENCE_MS);
  let response: Response;
  try {
    response = await fetch(BASE + path, {
      method: body ? "POST" : "GET", headers, body: body && JSON.stringify(body), signal: patience.signal });
  } catch {
    heard(false);
    throw new Refused(0, "The server is not responding.", null);
  } finally {
    clearTimeout(timer);
  }
  const answer = response.ok ? null : await response.json().catch(() => null);
  const isGatewayError = !answer?.error && [502, 503, 504].includes(response.status); // a proxy's own error page
  heard(!isGatewayError);
  if (isGatewayError) throw new Refused(0, "The server is not responding.", null);
  if (response.ok) return response;
  if (response.status === 401 && token) useToken("", answer?.error); // it has ended
  const error: string = answer?.error ?? `The server returned HTTP status ${response.status}.`;
  throw new Refused(response.status, error[0].toUpperCase() + error.slice(1), answer);
}

export async function askJson<T>(path: string, body?: object): Promise<T> {
  return (await ask(path, body)).json();
}
