// Which keys a role may access.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { rootRole } from '../../src/auth/auth-data.js';
import { permits } from '../../src/auth/permissions.js';
import type { KeyAccess } from '../../src/auth/permissions.js';

function readerRole(...read: string[]): Parameters<typeof permits>[0] {
  return { role: 'r', kv: { read, write: null } };
}

function writerRole(...write: string[]): Parameters<typeof permits>[0] {
  return { role: 'w', kv: { read: null, write } };
}

const nonRecursive = { recursive: false };
const recursively = { recursive: true };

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
    const mayRead = permits(readerRole(pattern), { method: 'GET', key, ...nonRecursive });
    const mayHead = permits(readerRole(pattern), { method: 'HEAD', key, ...nonRecursive });

    expect([mayRead, mayHead]).toEqual([expected, expected]);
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
    const access: KeyAccess = { method: 'GET', key, ...recursively };

    expect(permits(readerRole(pattern), access)).toBe(expected);
  });

  it.each([
    ['PUT', '/a/*', '/a', nonRecursive, false],
    ['DELETE', '/a/*', '/a', recursively, false],
    ['POST', '/a/*', '/a', nonRecursive, true],
    ['PUT', '/a/*', '/a/b', nonRecursive, true],
    ['DELETE', '/a*', '/a', recursively, true],
    ['DELETE', '/a', '/a', recursively, false],
    ['DELETE', '/a', '/a', nonRecursive, true],
    ['POST', '/a', '/a', nonRecursive, true],
  ] as const)(
    'decides on a %s request with the pattern %j and the key %j (%j): %s',
    (method, pattern, key, recursion, expected) => {
      expect(permits(writerRole(pattern), { method, key, ...recursion })).toBe(expected);
    },
  );
});

describe('a role', () => {
  it('keeps read and write permissions separate', () => {
    const readerMayWrite = permits(readerRole('/*'), { method: 'PUT', key: '/a', ...nonRecursive });
    const writerMayRead = permits(writerRole('/*'), { method: 'GET', key: '/a', ...nonRecursive });

    expect([readerMayWrite, writerMayRead]).toEqual([false, false]);
  });

  it('permits nothing for an unknown method, even with wildcard patterns', () => {
    const wildcardRole = { role: 'r', kv: { read: ['*'], write: ['*'] } };
    const methods = [
      'PATCH',
      'get',
      '',
      '__proto__',
      'OPTIONS',
    ] as unknown as KeyAccess['method'][];

    const allowed = methods.filter((method) =>
      permits(wildcardRole, { method, key: '/a', ...nonRecursive }),
    );

    expect(allowed).toEqual([]);
  });

  it('permits everything if it is root', () => {
    expect(permits(rootRole, { method: 'DELETE', key: '/', ...recursively })).toBe(true);
  });

  it('never permits a key outside the prefixes of its patterns', async () => {
    const segment = fc.string({ minLength: 1 }).filter((text) => !text.includes('/'));
    const key = fc.array(segment, { minLength: 1 }).map((parts) => `/b/${parts.join('/')}`);
    const pattern = fc.string().map((rest) => `/a${rest}`);
    const method = fc.constantFrom<KeyAccess['method']>('GET', 'HEAD', 'PUT', 'POST', 'DELETE');

    await fc.assert(
      fc.property(
        fc.array(pattern),
        key,
        method,
        fc.boolean(),
        (patterns, sampleKey, sampleMethod, recursive) => {
          const role = { role: 'r', kv: { read: patterns, write: patterns } };
          return !permits(role, { method: sampleMethod, key: sampleKey, recursive });
        },
      ),
    );
  });
});
