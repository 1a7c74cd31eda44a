// Security headers for a self-contained page. The page loads no other resources, and other origins
// cannot read its responses.

export const securityHeaders = {
  'Cache-Control': 'no-store',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
};

/** Returns the Content-Security-Policy for a page built by tools/build/bundle-page.js. */
export function buildContentSecurityPolicy(
  page: { readonly scriptSource: string; readonly styleSource: string },
  extraDirectives: readonly string[] = [],
): string {
  return [
    "default-src 'none'",
    `script-src ${page.scriptSource}`,
    `style-src ${page.styleSource}`,
    "connect-src 'self'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'self'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
    ...extraDirectives,
  ].join('; ');
}
