// Pagination for the API's lists. A page token holds the page size and the next page number, as two
// little-endian 16-bit integers. A daemon with a different page size rejects the token.

type Page<T> = { readonly items: readonly T[]; readonly next: string | undefined };

/** Returns the page that the query requests, or an error message. The last page has no token. */
export function paginate<T>(
  items: readonly T[],
  query: URLSearchParams,
  limit: number,
): Page<T> | string {
  const page = parsePageToken(query.getAll('nextPageToken'), limit);
  if (typeof page === 'string') return page;
  const end = page * limit;
  const next = end < items.length ? pageToken(limit, page + 1) : undefined;
  return { items: items.slice(end - limit, end), next };
}

export function pageToken(limit: number, page: number): string {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt16LE(limit, 0);
  bytes.writeUInt16LE(page, 2);
  return bytes.toString('base64').replaceAll('+', '-').replaceAll('/', '_');
}

function parsePageToken(
  [token, ...extraTokens]: readonly string[],
  limit: number,
): number | string {
  if (token === undefined) return 1;
  if (extraTokens.length > 0) return 'too many values for page token';
  if (!/^[\w-]{6}==$/.test(token)) {
    return `page token ${JSON.stringify(token)} is not valid: it must be 4 bytes in base64`;
  }
  const bytes = Buffer.from(token, 'base64url');
  if (bytes.readUInt16LE(0) !== limit) return `token limit must be ${limit}`;
  const page = bytes.readUInt16LE(2);
  return page === 0 ? 'token page must be greater than zero' : page;
}
