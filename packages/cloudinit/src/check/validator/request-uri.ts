// Go's definition of a request URI, which the validator uses to check discovery URLs. (net/url,
// ParseRequestURI)

/** True for "*", "/…" and SCHEME:REST with a valid authority. */
export function isRequestUri(text: string): boolean {
  if (text === '*') return true;
  if (text === '' || /\p{Cc}/u.test(text)) return false;
  if (text.startsWith('/')) return hasValidEscapes(text.split('?', 1)[0] ?? '');
  const rest = /^[A-Za-z][A-Za-z0-9+.-]*:(.*)$/s.exec(text)?.[1];
  if (rest === undefined) return false;
  if (!rest.startsWith('//')) return true;
  const end = rest.slice(2).search(/[/?]/);
  const authority = end < 0 ? rest.slice(2) : rest.slice(2, 2 + end);
  const path = (end < 0 ? '' : rest.slice(2 + end)).split('?', 1)[0] ?? '';
  const atSignIndex = authority.lastIndexOf('@');
  const user = atSignIndex < 0 ? '' : authority.slice(0, atSignIndex);
  return (
    hasValidEscapes(user) && hasValidEscapes(path) && isValidHost(authority.slice(atSignIndex + 1))
  );
}

function isValidHost(host: string): boolean {
  if (/[\s{}|\\^%]/.test(host)) return false;
  if (host.startsWith('[')) return /^\[[^\]]*\](:\d*)?$/.test(host);
  const colon = host.lastIndexOf(':');
  return colon < 0 || /^\d*$/.test(host.slice(colon + 1));
}

function hasValidEscapes(text: string): boolean {
  return !/%(?![0-9a-fA-F]{2})/.test(text);
}
