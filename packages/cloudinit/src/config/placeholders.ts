// Detects template placeholders that were never filled in. The patterns are written to avoid
// excessive backtracking.

/** An IP address whose leading octets are masked with x, such as x.x.x.1. */
const maskedAddressPattern = /\b[xX]{1,3}\.[xX]{1,3}\.[xX\d]{1,3}\.[xX\d]{1,3}\b/;
const placeholderPattern = anyOf([
  /<%[^%<>]*%>|<(?![\s=&(])[^<>]*>/, // ERB, <token>
  /\{\{[^{}]*\}\}|\{%[^%{}]*%\}|\[\[[^[\]]*\]\]/, // Jinja, Go, Handlebars
  /#\{[^{}]*\}|\$\([^()]*\)/, // Ruby, make
  /%[A-Z][A-Z_]{2,}%|@@?[A-Za-z_]+@@?|__[A-Za-z]\w*?__/, // Windows, autoconf
  maskedAddressPattern,
]);
/**
 * A stricter placeholder pattern for the content of systemd units. It must not match shell syntax,
 * Docker format strings or systemd specifiers.
 */
const unitPlaceholderPattern = anyOf([
  /<%[^%<>]*%>|<(?:[A-Z][A-Z0-9_-]+|(?:your|my|insert)[-_ ]\w+|token)>/,
  /\{\{\s*[A-Za-z_][\w |-]*\}\}|\{%[^%{}]*%\}|@@[A-Za-z_]+@@/,
  maskedAddressPattern,
]);
/**
 * Matches any variable except $public_ipv4, $private_ipv4 and their IPv6 versions. Only those four
 * are substituted.
 */
const unknownVariablePattern = /\$(?!(?:public|private)_ipv[46])(?:\{\w+\}|[A-Za-z_]\w*)/;

export function findPlaceholder(value: string): string | undefined {
  return placeholderPattern.exec(value)?.[0];
}

export function findUnitPlaceholder(line: string): string | undefined {
  return unitPlaceholderPattern.exec(line)?.[0];
}

/** Returns the first `$name` or `${name}` that is not substituted, if any. */
export function findUnknownVariable(value: string): string | undefined {
  return unknownVariablePattern.exec(value)?.[0];
}

function anyOf(patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'));
}
