// Strictly parses an HTTP Basic Authorization header (RFC 7617), like Go's net/http.

export type Credentials = { readonly name: string; readonly password: string };

const base64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Returns the user name and password, or undefined if the header is not valid Basic auth. */
export function parseBasicAuth(header: string): Credentials | undefined {
  if (header.slice(0, 6).toLowerCase() !== 'basic ') return undefined;
  const encoded = header.slice(6);
  if (!base64.test(encoded)) return undefined;
  let text: string;
  try {
    // Reject invalid UTF-8, which would otherwise be confused with U+FFFD.
    text = utf8.decode(Buffer.from(encoded, 'base64'));
  } catch {
    return undefined;
  }
  const colon = text.indexOf(':');
  if (colon < 0) return undefined;
  return { name: text.slice(0, colon), password: text.slice(colon + 1) };
}
