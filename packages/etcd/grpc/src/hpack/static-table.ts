// The HPACK static table, which both ends know in advance (RFC 7541, appendix A).

export type HeaderField = {
  readonly name: string;
  readonly value: string;
  /**
   * Whether the field is valid: no uppercase letters in the name, and no line breaks in the value.
   * Stored so that a table entry is validated only once.
   */
  readonly isSound: boolean;
};

/** The static table's names and values, alternating, starting with entry 1. */
// prettier-ignore
const namesAndValues = [
  ':authority', '', ':method', 'GET', ':method', 'POST', ':path', '/', ':path', '/index.html',
  ':scheme', 'http', ':scheme', 'https', ':status', '200', ':status', '204', ':status', '206',
  ':status', '304', ':status', '400', ':status', '404', ':status', '500', 'accept-charset', '',
  'accept-encoding', 'gzip, deflate', 'accept-language', '', 'accept-ranges', '', 'accept', '',
  'access-control-allow-origin', '', 'age', '', 'allow', '', 'authorization', '', 'cache-control', '',
  'content-disposition', '', 'content-encoding', '', 'content-language', '', 'content-length', '',
  'content-location', '', 'content-range', '', 'content-type', '', 'cookie', '', 'date', '', 'etag', '',
  'expect', '', 'expires', '', 'from', '', 'host', '', 'if-match', '', 'if-modified-since', '',
  'if-none-match', '', 'if-range', '', 'if-unmodified-since', '', 'last-modified', '', 'link', '',
  'location', '', 'max-forwards', '', 'proxy-authenticate', '', 'proxy-authorization', '', 'range', '',
  'referer', '', 'refresh', '', 'retry-after', '', 'server', '', 'set-cookie', '',
  'strict-transport-security', '', 'transfer-encoding', '', 'user-agent', '', 'vary', '', 'via', '',
  'www-authenticate', '',
];

/** The static table by HPACK index. Index 0 is unused. */
export const staticTable: readonly (HeaderField | undefined)[] = [
  undefined,
  ...namesAndValues.flatMap((name, i) =>
    i % 2 === 0 ? [{ name, value: namesAndValues[i + 1] ?? '', isSound: true }] : [],
  ),
];
