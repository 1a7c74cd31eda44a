// Which keys a role may access.
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { rootRole } from '../../src/auth/auth-data.js';
import { permits } from '../../src/auth/permissions.js';
import type { KeyAccess } from '../../src/auth/permissions.js';

function reader(...read: string[]): Parameters<typeof permits>[0] {
  return { role: 'r', kv: { read, write: null } };
}

function writer(...write: string[]): Parameters<typeof permits>[0] {
  return { role: 'w', kv: { read: null, write } };
}

const single = { recursive: false };
const deep = { recursive: true };

describe('a pattern', () => {
  it.each([
    ['/a', '/a', true],
    ['/a', '/a/b', false],
    ['/a', '/ab', false],
    ['/a', '/A', false],
    ['/a/', '/a', true],
    ['a', '/a', false],
    ['/', '/', true],
    ['/', '/a', false],
    ['/a*', '/a', true],
    ['/a*', '/ab', true],
    ['/a*', '/a/b', true],
    ['/a*', '/b', false],
    ['/a/*', '/a/b', true],
    ['/a/*', '/a/b/c', true],
    ['/a/*', '/a', true],
    ['/a/*', '/ab', false],
    ['/a/*', '/', false],
    ['/*', '/', true],
    ['/*', '/a', true],
    ['*', '/a', true],
    ['', '/', false],
    ['', '/a', false],
    ['/a*b', '/axb', false],
    ['/a.c', '/abc', false],
    ['/a/../b', '/b', false],
    ['/a\0*', '/a', false],
  ])('%j permits reading %j: %s', (pattern, key, expected) => {
    const reads = permits(reader(pattern), { method: 'GET', key, ...single });
    const heads = permits(reader(pattern), { method: 'HEAD', key, ...single });

    expect([reads, heads]).toEqual([expected, expected]);
  });

  it.each([
    ['/a', '/a', false],
    ['/a*', '/a', true],
    ['/a/*', '/a', true],
    ['/a/b*', '/a', false],
    ['/a/*', '/a/b', true],
    ['/*', '/', true],
    ['/a*', '/', false],
  ])('%j permits reading %j recursively: %s', (pattern, key, expected) => {
    const access: KeyAccess = { method: 'GET', key, ...deep };

    expect(permits(reader(pattern), access)).toBe(expected);
  });

  it.each([
    ['PUT', '/a/*', '/a', single, false],
    ['DELETE', '/a/*', '/a', deep, false],
    ['POST', '/a/*', '/a', single, true],
    ['PUT', '/a/*', '/a/b', single, true],
    ['DELETE', '/a*', '/a', deep, true],
    ['DELETE', '/a', '/a', deep, false],
    ['DELETE', '/a', '/a', single, true],
    ['POST', '/a', '/a', single, true],
  ] as const)('permits %s with %j on %j %j: %s', (method, pattern, key, how, expected) => {
    expect(permits(writer(pattern), { method, key, ...how })).toBe(expected);
  });
});

describe('a role', () => {
  it('keeps read and write permissions separate', () => {
    const reads = permits(reader('/*'), { method: 'PUT', key: '/a', ...single });
    const writes = permits(writer('/*'), { method: 'GET', key: '/a', ...single });

    expect([reads, writes]).toEqual([false, false]);
  });

  it('permits nothing for an unknown method, even with wildcard patterns', () => {
    const all = { role: 'r', kv: { read: ['*'], write: ['*'] } };
    const methods = [
      'PATCH',
      'get',
      '',
      '__proto__',
      'OPTIONS',
    ] as unknown as KeyAccess['method'][];

    const allowed = methods.filter((method) => permits(all, { method, key: '/a', ...single }));

    expect(allowed).toEqual([]);
  });

  it('permits everything if it is root', () => {
    expect(permits(rootRole, { method: 'DELETE', key: '/', ...deep })).toBe(true);
  });

  it('never permits a key outside the prefixes of its patterns', () => {
    const segment = fc.string({ minLength: 1 }).filter((text) => !text.includes('/'));
    const key = fc.array(segment, { minLength: 1 }).map((parts) => `/b/${parts.join('/')}`);
    const pattern = fc.string().map((rest) => `/a${rest}`);
    const method = fc.constantFrom<KeyAccess['method']>('GET', 'HEAD', 'PUT', 'POST', 'DELETE');

    fc.assert(
      fc.property(fc.array(pattern), key, method, fc.boolean(), (patterns, at, by, recursive) => {
        const role = { role: 'r', kv: { read: patterns, write: patterns } };
        return !permits(role, { method: by, key: at, recursive });
      }),
    );
  });
});
