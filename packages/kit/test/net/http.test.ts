// Tests which redirects are allowed. Only URLs are compared, and no request is sent.
import { expect, it } from 'vitest';
import { isAllowedRedirect } from '../../src/net/http.js';

it.each([
  ['http://a.example/', 'http://b.example/', true],
  ['http://a.example/', 'https://a.example/', true],
  ['http://a.example/', 'file:///etc/passwd', false],
  ['http://a.example/', 'http://169.254.1.1/', false],
  ['http://a.example/', 'http://[fe80::1]/', false],
  ['http://169.254.1.1/a', 'http://169.254.1.1/a/', true],
  ['http://169.254.1.1/a', 'http://169.254.1.2/a', false],
])('decides whether a redirect from %s to %s is allowed: %s', (from, to, isAllowed) => {
  expect(isAllowedRedirect(new URL(from), new URL(to))).toBe(isAllowed);
});
