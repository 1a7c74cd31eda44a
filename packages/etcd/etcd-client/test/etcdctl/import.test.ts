// Tests which keys of an etcd 0.4 snapshot `import` copies, and with which TTL.
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { fakeMember, createTempDir, sendJson, setResponse } from '../support/fakes.js';
import { runCorralV2 } from '../support/etcdctl.js';

const goZeroTime = '0001-01-01T00:00:00Z';

function file(value: string, expires = goZeroTime): object {
  return { CreatedIndex: 1, ModifiedIndex: 1, ExpireTime: expires, Value: value, Children: null };
}
function directory(children: object): object {
  return {
    CreatedIndex: 1,
    ModifiedIndex: 1,
    ExpireTime: goZeroTime,
    Value: '',
    Children: children,
  };
}

function writeSnapshot(content: unknown): string {
  const path = join(createTempDir(), 'old.snap');
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  return path;
}

async function runImport(
  path: string,
  ...flags: string[]
): Promise<{ result: unknown; keys: readonly string[]; stderr: string }> {
  const member = await fakeMember((response, { path: requestPath }) => {
    sendJson(response, 200, requestPath === '/v2/members' ? { members: [] } : setResponse);
  });
  const { stderr, ...result } = await runCorralV2(['import', '--snap', path, ...flags], {
    endpoints: member.url,
  });
  const puts = member.requests.filter(({ method }) => method === 'PUT');
  return { result, stderr, keys: puts.map(({ path: key, body }) => `${key} ${body}`) };
}

describe('import', () => {
  it('copies all keys except hidden ones and empty directories', async () => {
    const path = writeSnapshot({
      CurrentVersion: 2,
      Root: directory({
        b: file('two & more'),
        a: directory({ x: file('1'), none: directory({}), _h: file('hidden') }),
        _etcd: directory({ registry: file('old') }),
        __proto__x: file('hidden too'),
      }),
    });

    const { result, keys, stderr } = await runImport(path, '-c', '1');

    expect(keys).toEqual(['/v2/keys/a/x value=1', '/v2/keys/b value=two%20%26%20more']);
    expect(result).toEqual({
      code: 0,
      stdout: `starting to import snapshot ${path} with 1 clients\nfinished importing 2 keys\n`,
    });
    expect(stderr.split('\n')).toEqual([
      'entering dir: /',
      'entering dir: /a',
      'entering dir: /a/none',
      'copying key: /a/x',
      'copying key: /b',
      '',
    ]);
  });

  it('also copies the hidden keys and directories named by --hidden', async () => {
    const root = directory({
      _etcd: directory({ registry: directory({ one: file('1') }) }),
      a: directory({ _lock: file('me') }),
    });
    const path = writeSnapshot({ Root: root });

    const { keys } = await runImport(path, '--hidden', '/_etcd', '--hidden', '/a/_lock');
    const missing = await runImport(path, '--hidden', '/_none');

    expect(keys).toEqual(['/v2/keys/_etcd/registry/one value=1', '/v2/keys/a/_lock value=me']);
    expect(missing.result).toMatchObject({ code: 4 });
    expect(missing.stderr).toContain('Error:  100: Key not found (/_none)\n');
  });

  it('raises short and expired TTLs to 300 seconds, and keeps long ones', async () => {
    const path = writeSnapshot({
      Root: directory({
        long: file('1', '2999-01-01T00:00:00Z'),
        over: file('2', '2014-01-01T00:00:00.123456789Z'),
        soon: file('3', new Date(Date.now() + 60_000).toISOString()),
      }),
    });

    const { keys, stderr } = await runImport(path, '-c', '1');

    expect(keys[0]).toMatch(/^\/v2\/keys\/long ttl=\d{11}&value=1$/);
    expect(keys.slice(1)).toEqual([
      '/v2/keys/over ttl=300&value=2',
      '/v2/keys/soon ttl=300&value=3',
    ]);
    expect(stderr).toContain("extending key /soon's ttl to 300 seconds\n");
  });

  it.each<[string, unknown, string]>([
    [
      'invalid JSON',
      'abc',
      'cannot recover the snapshot file: it is not a JSON object with a "Root"',
    ],
    [
      'JSON that is not a snapshot',
      { Root: 7 },
      'cannot recover the snapshot file: it is not a JSON object with a "Root"',
    ],
    [
      'a corrupt node',
      { Root: directory({ a: 1 }) },
      'cannot recover the snapshot file: one of its nodes is not a JSON object',
    ],
  ])('rejects %s and writes nothing', async (_what, content, message) => {
    const { result, keys, stderr } = await runImport(writeSnapshot(content));

    expect(result).toEqual({ code: 1, stdout: '' });
    expect(stderr).toContain(message);
    expect(keys).toEqual([]);
  });

  it('rejects a file above the size limit', async () => {
    const path = writeSnapshot('');
    truncateSync(path, 256 * 2 ** 20 + 1);

    const { result, stderr } = await runImport(path);

    expect(result).toEqual({ code: 1, stdout: '' });
    expect(stderr).toBe(`cannot read snapshot file ${path}: larger than the limit of 256 MiB\n`);
  });

  it('reports a missing --snap flag or snapshot file without contacting a member', async () => {
    const unreachable = { endpoints: 'http://127.0.0.1:1' };

    const withoutFlag = await runCorralV2(['import'], unreachable);
    const missingFile = await runCorralV2(['import', '--snap', '/nowhere/x.snap'], unreachable);

    expect(withoutFlag).toEqual({
      stdout: '',
      stderr: 'no snapshot file provided (use --snap)\n',
      code: 1,
    });
    expect(missingFile.stderr).toBe('cannot read snapshot file /nowhere/x.snap\n');
  });

  it('exits with 1 at the first key that the cluster rejects', async () => {
    const path = writeSnapshot({ Root: directory({ a: file('1'), b: file('2') }) });
    const member = await fakeMember((response, { path: requestPath }) => {
      if (requestPath === '/v2/members') sendJson(response, 200, { members: [] });
      else
        sendJson(response, 403, { errorCode: 102, message: 'Not a file', cause: '/a', index: 9 });
    });

    const result = await runCorralV2(['import', '--snap', path, '-c', '1'], {
      endpoints: member.url,
    });

    expect([result.code, result.stderr.split('\n').at(-2)]).toEqual([
      1,
      'failed to copy key: 102: Not a file (/a)',
    ]);
    expect(member.requests.filter(({ method }) => method === 'PUT')).toHaveLength(1);
  });
});
