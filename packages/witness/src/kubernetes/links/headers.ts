// Headers on their way through the proxy. Node joins repeated ones with commas, which makes one group of two.

/** By name in lower case. A repeated header has a list of values. */
export type Headers = Readonly<Record<string, string | string[]>>;

/** They are about one connection. */
const hopHeaders =
  /^(:|(connection|keep-alive|proxy-connection|te|transfer-encoding|upgrade|http2-settings)$)/;
/** HTTP allows one value for each of them, and Node's HTTP/2 throws on a second one. */
const singleValued =
  /^(access-control-(allow-credentials|max-age|request-method)|age|(proxy-)?authorization|content-(encoding|language|length|location|md5|range|type)|date|dnt|etag|expires|from|host|if-.+|last-modified|location|max-forwards|range|referer|retry-after|tk|upgrade-insecure-requests|user-agent|x-content-type-options)$/;

/** Those of a message that are meant for its final recipient. */
export function headersOf({ rawHeaders }: { readonly rawHeaders: readonly string[] }): Headers {
  const headers = new Map<string, string | string[]>();
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const [name = '', value = ''] = [rawHeaders[i]?.toLowerCase(), rawHeaders[i + 1]];
    const before = headers.get(name);
    if (hopHeaders.test(name)) continue;
    if (before === undefined) headers.set(name, value);
    else if (!singleValued.test(name)) headers.set(name, [before, value].flat());
  }
  return Object.fromEntries(headers);
}

/** The value that an API server reads of a header that it expects once. */
export function firstOf(headers: Headers, name: string): string | undefined {
  return [headers[name] ?? []].flat()[0];
}
