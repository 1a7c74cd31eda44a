// The variables that configure a proxy, and the removal of their credentials from output.
import { unescape } from 'node:querystring';

/** The names of the proxy variables that Docker predefines as build arguments, in uppercase and lowercase. */
export const proxyVariableNames: readonly string[] = ['http', 'https', 'ftp', 'no', 'all'].flatMap(
  (prefix) => [`${prefix.toUpperCase()}_PROXY`, `${prefix}_proxy`],
);

/**
 * Returns `text` with the user names and passwords of the proxy URLs in `variables` replaced by `***`. Tools
 * quote these URLs in their error messages.
 */
export function hideProxyCredentials(
  text: string,
  variables: Readonly<Record<string, string | undefined>> = {},
): string {
  const secrets = proxyVariableNames.flatMap((name) => {
    const [, userInfo] = /^(?:\w+:\/\/)?(.+)@/.exec(variables[name] ?? '') ?? [];
    if (userInfo === undefined) return [];
    const [, password] = /:(.+)/.exec(userInfo) ?? [];
    const forms = password === undefined ? [`${userInfo}@`] : [`${userInfo}@`, password];
    return forms.flatMap((form) => [form, unescape(form)]);
  });
  // Replace the longest secrets first, because one secret may contain another.
  return secrets
    .toSorted((a, b) => b.length - a.length)
    .reduce(
      (redactedText, secret) =>
        redactedText.replaceAll(secret, secret.endsWith('@') ? '***@' : '***'),
      text,
    );
}
