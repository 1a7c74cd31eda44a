// Tests of host formatting in URLs and of TLS server names.
import { expect, it } from 'vitest';
import { bracketHost, serverIdentityOptions, unbracketHost } from '../../src/net/hosts.js';

it.each([
  ['::1', '[::1]'],
  ['127.0.0.1', '127.0.0.1'],
  ['example.com', 'example.com'],
])('formats %s as %s in a URL, and converts it back', (host, urlHost) => {
  expect(bracketHost(host)).toBe(urlHost);
  expect(unbracketHost(new URL(`ws://${urlHost}:1`).hostname)).toBe(host);
});

it('checks the certificate against the intended host instead of the dialed address', () => {
  const certificate = { subject: {}, subjectaltname: 'DNS:a.example, IP Address:10.0.0.1' };
  const isAccepted = (host: string): boolean =>
    serverIdentityOptions(host).checkServerIdentity('dialled.example', certificate as never) ===
    undefined;

  expect(serverIdentityOptions('a.example').servername).toBe('a.example');
  expect(serverIdentityOptions('10.0.0.1').servername).toBe('');
  expect(['a.example', '10.0.0.1'].map(isAccepted)).toEqual([true, true]);
  expect(['dialled.example', '10.0.0.2'].map(isAccepted)).toEqual([false, false]);
});
