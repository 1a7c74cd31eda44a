// Tests the conversion of a key change to a v2 request and to etcdctl arguments.
import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { toChangeRequest, formatEtcdctlArgs } from '../../src/page/actions/key-change.js';
import type { Change } from '../../src/page/actions/key-change.js';

function splitWithShell(commandLine: string): readonly string[] {
  const script = `for word in ${commandLine}; do printf '%s\\0' "$word"; done`;
  return execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1);
}

describe('key changes', () => {
  it('makes each request conditional, so that concurrent writes are not overwritten', () => {
    const edit: Change = { kind: 'edit', path: '/a', value: 'x', index: 7, ttl: 9 };
    expect(toChangeRequest(edit).fields).toEqual({ value: 'x', prevIndex: '7', ttl: '9' });
    expect(toChangeRequest({ kind: 'create', path: '/a', value: '' }).fields).toEqual({
      value: '',
      prevExist: 'false',
    });
    expect(toChangeRequest({ kind: 'delete', path: '/a', index: 7 })).toEqual({
      method: 'DELETE',
      path: '/a',
      fields: { prevIndex: '7' },
    });
  });

  it.each<[Change, readonly string[]]>([
    [{ kind: 'create', path: '/a b', value: "it's\n$HOME `x`" }, ['mk', '/a b', "it's\n$HOME `x`"]],
    [{ kind: 'create', path: '/a', value: '', ttl: 5 }, ['mk', '--ttl', '5', '/a', '']],
    [{ kind: 'create-directory', path: '/a' }, ['mkdir', '/a']],
    [
      { kind: 'edit', path: '/a', value: '-1', index: 7 },
      ['set', '--swap-with-index', '7', '--', '/a', '-1'],
    ],
    [{ kind: 'delete', path: '/a', index: 7 }, ['rm', '--with-index', '7', '/a']],
    [{ kind: 'delete-directory', path: '/*' }, ['rm', '--recursive', '/*']],
  ])('formats the etcdctl arguments for %j', (change, expectedArgs) => {
    expect(splitWithShell(formatEtcdctlArgs(change))).toEqual(expectedArgs);
  });

  it('shows a `<FILE` redirect in the etcdctl command instead of a long value', () => {
    const largeChange = { kind: 'create', path: '/a', value: 'x'.repeat(5_000) } as const;
    expect(formatEtcdctlArgs(largeChange)).toBe('mk /a <FILE');
  });
});
