import { describe, expect, it } from 'vitest';
import {
  UrlError,
  parseListenAddress,
  parseInitialCluster,
  parseUrl,
  parseUrls,
} from '../src/urls.js';

describe('parseUrl', () => {
  it.each([
    ['http://127.0.0.1:2379', 'http://127.0.0.1:2379'],
    ['HTTP://Host:1', 'http://Host:1'],
    ['https://[::1]:65535', 'https://[::1]:65535'],
  ])('parses %s as %s', (text, url) => {
    expect(parseUrl(text)).toBe(url);
  });

  it.each([
    ['127.0.0.1:2379', 'URL scheme must be http or https: 127.0.0.1:2379'],
    ['unix://x:1', 'URL scheme must be http or https: unix://x:1'],
    ['http://host', 'URL address does not have the form "host:port": http://host'],
    ['http://::1:80', 'URL address does not have the form "host:port": http://::1:80'],
    ['http://a:65536', 'URL has a port above 65535: http://a:65536'],
    ['http://a:1/', 'URL must not contain a path: http://a:1/'],
    ['http://a b:1', 'URL address does not have the form "host:port": http://a b:1'],
    ['http://%zz:1', 'URL address does not have the form "host:port": http://%zz:1'],
    ['http://me@a:1', 'URL address does not have the form "host:port": http://me@a:1'],
    ['http://a:1/x', 'URL must not contain a path: http://a:1/x'],
  ])('rejects %s with E_URL', (text, message) => {
    const attempt = (): string => parseUrl(text);

    expect(attempt).toThrow(UrlError);
    expect(attempt).toThrow(expect.objectContaining({ code: 'E_URL', message }));
  });
});

describe('parseUrls', () => {
  it('trims and sorts the URLs', () => {
    expect(parseUrls(' http://b:1 , http://a:1')).toEqual(['http://a:1', 'http://b:1']);
  });

  it.each(['', ' , '])('rejects the empty list %j', (text) => {
    expect(() => parseUrls(text)).toThrow('no valid URLs given');
  });
});

describe('parseInitialCluster', () => {
  it('groups and sorts the URLs of each name', () => {
    const cluster = parseInitialCluster('b=http://b:2,a=http://a:1, b=http://b:1,');

    expect([...cluster]).toEqual([
      ['b', ['http://b:1', 'http://b:2']],
      ['a', ['http://a:1']],
    ]);
  });

  it.each(['http://a:1', 'a=', 'a=x'])('rejects %j', (text) => {
    expect(() => parseInitialCluster(text)).toThrow(UrlError);
  });
});

describe('parseListenAddress', () => {
  it.each([
    ['http://[::1]:80', { host: '::1', port: 80, secure: false }],
    ['http://localhost:0', { host: 'localhost', port: 0, secure: false }],
    ['http://:2379', { host: '0.0.0.0', port: 2379, secure: false }],
    ['https://[fe80::1%25eth0]:1', { host: 'fe80::1%eth0', port: 1, secure: true }],
    ['http://10.0.0.256:1', { host: '10.0.0.256', port: 1, secure: false }],
    ['https://0.0.0.0:443', { host: '0.0.0.0', port: 443, secure: true }],
  ])('parses %s', (url, address) => {
    expect(parseListenAddress(url)).toEqual(address);
  });
});
