// Prepares headers for forwarding. Node joins repeated headers with commas, which would merge two
// user groups into one.

/** Headers by lowercase name. A repeated header has an array of values. */
export type Headers = Readonly<Record<string, string | string[]>>;

/** Hop-by-hop headers and HTTP/2 pseudo-headers, which apply to one connection only. */
const hopByHopHeaderPattern =
  /^(:|(connection|keep-alive|proxy-connection|te|transfer-encoding|upgrade|http2-settings)$)/;
/** Headers that HTTP allows only once. Node's HTTP/2 module throws on a second value. */
const singleValueHeaderPattern =
  /^(access-control-(allow-credentials|max-age|request-method)|age|(proxy-)?authorization|content-(encoding|language|length|location|md5|range|type)|date|dnt|etag|expires|from|host|if-.+|last-modified|location|max-forwards|range|referer|retry-after|tk|upgrade-insecure-requests|user-agent|x-content-type-options)$/;

export function getEndToEndHeaders({
  rawHeaders,
}: {
  readonly rawHeaders: readonly string[];
}): Headers {
  const headers = new Map<string, string | string[]>();
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const [name = '', value = ''] = [rawHeaders[i]?.toLowerCase(), rawHeaders[i + 1]];
    const existing = headers.get(name);
    if (hopByHopHeaderPattern.test(name)) continue;
    if (existing === undefined) headers.set(name, value);
    else if (!singleValueHeaderPattern.test(name)) headers.set(name, [existing, value].flat());
  }
  return Object.fromEntries(headers);
}

/** Returns a header's first value, which is the one that an API server uses if a single-value header is repeated. */
export function getFirstHeader(headers: Headers, name: string): string | undefined {
  return [headers[name] ?? []].flat()[0];
}
