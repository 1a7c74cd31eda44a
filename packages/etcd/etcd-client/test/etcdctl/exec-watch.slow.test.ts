// Tests which changes make exec-watch start its program, the program's environment, and how the
// command exits.
import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { fakeMember, sendJson } from '../support/fakes.js';
import type { FakeMember } from '../support/fakes.js';
import { runCorralV2, startEtcdctl } from '../support/etcdctl.js';

type Change = { readonly action: string; readonly key: string; readonly dir?: boolean };

/** Starts a member that has one change at each index from 5 on. A poll for a later index never completes. */
async function memberWithHistory(changes: readonly Change[]): Promise<FakeMember> {
  return fakeMember((response, { path }) => {
    const waitIndex = Number(/waitIndex=(\d+)/.exec(path)?.[1] ?? Number.NaN);
    if (path.startsWith('/v2/members')) {
      sendJson(response, 200, { members: [] });
    } else if (Number.isNaN(waitIndex)) {
      sendJson(response, 200, { action: 'get', node: { key: '/', dir: true } }, 4);
    } else {
      const index = Math.max(waitIndex, 5);
      const change = changes[index - 5];
      if (change === undefined) {
        response.flushHeaders();
        return;
      }
      const { action, ...node } = change;
      const value = action === 'delete' || node.dir === true ? {} : { value: `value ${index}` };
      const indexes = { createdIndex: index, modifiedIndex: index };
      sendJson(response, 200, { action, node: { ...node, ...value, ...indexes } }, 9);
    }
  });
}

type Invocation = { readonly args: readonly string[]; readonly variables: unknown };

/** Runs exec-watch until it has started the program `invocationCount` times, then aborts it. */
async function execWatch(
  member: FakeMember,
  args: readonly string[],
  invocationCount: number,
): Promise<{ invocations: readonly Invocation[]; stderr: string; code: number }> {
  const controller = new AbortController();
  const invocations: Invocation[] = [];
  const { stderr, code } = await runCorralV2(args, {
    endpoints: member.url,
    signal: controller.signal,
    runProgram: (program, { variables, background }) => {
      invocations.push({ args: program, variables });
      if (invocations.length === invocationCount) controller.abort(new Error('interrupted'));
      // A background program never exits here, which shows that exec-watch does not wait for it.
      return background === true ? new Promise(() => undefined) : Promise.resolve(0);
    },
  });
  return { invocations, stderr, code };
}

const changes: readonly Change[] = [
  { action: 'set', key: '/a' },
  { action: 'create', key: '/a/dir', dir: true },
  { action: 'delete', key: '/a' },
];

describe('exec-watch', () => {
  it('runs the program for each key change, and passes the change in variables', async () => {
    const member = await memberWithHistory(changes);

    const result = await execWatch(
      member,
      ['exec-watch', '--recursive', '/a', '--', 'sh', '-c'],
      2,
    );

    expect(result).toEqual({
      code: 0,
      stderr: 'Ignored dir /a/dir change\n',
      invocations: [
        {
          args: ['sh', '-c'],
          variables: {
            ETCD_WATCH_ACTION: 'set',
            ETCD_WATCH_MODIFIED_INDEX: '5',
            ETCD_WATCH_KEY: '/a',
            ETCD_WATCH_VALUE: 'value 5',
          },
        },
        {
          args: ['sh', '-c'],
          variables: {
            ETCD_WATCH_ACTION: 'delete',
            ETCD_WATCH_MODIFIED_INDEX: '7',
            ETCD_WATCH_KEY: '/a',
            ETCD_WATCH_VALUE: '',
          },
        },
      ],
    });
    expect(member.requests.at(1)?.path).toBe('/v2/keys/a?quorum=true');
    expect(member.requests.at(2)?.path).toBe('/v2/keys/a?recursive=true&wait=true&waitIndex=5');
  });

  it('starts at N + 1 with --after-index N', async () => {
    const member = await memberWithHistory(changes);

    const args = ['exec-watch', '--after-index', '4', '/a', '--', 'x'];
    const { invocations } = await execWatch(member, args, 1);

    expect(invocations).toMatchObject([{ variables: { ETCD_WATCH_MODIFIED_INDEX: '5' } }]);
  });

  it.each([[['exec-watch']], [['exec-watch', '/a']], [['exec-watch', '/a', '--']]])(
    'rejects %j, which lacks a key or a command',
    async (args) => {
      const member = await memberWithHistory([]);

      const result = await runCorralV2(args, { endpoints: member.url });

      expect(result).toEqual({
        stdout: '',
        stderr: 'Error:  key and command to exec required\n',
        code: 1,
      });
    },
  );

  it('exits with 1 when the program cannot be started', async () => {
    const member = await memberWithHistory(changes);

    const result = await runCorralV2(['exec-watch', '/a', '--', 'no-such-program'], {
      endpoints: member.url,
      runProgram: () => Promise.reject(new Error('spawn no-such-program ENOENT')),
    });

    expect(result).toEqual({
      stdout: '',
      stderr: 'exec: "no-such-program": spawn no-such-program ENOENT\n',
      code: 1,
    });
  });

  it('exits with 4 when the history has been cleared', async () => {
    const member = await fakeMember((response, { path }) => {
      if (path.startsWith('/v2/members')) sendJson(response, 200, { members: [] });
      else {
        const [message, cause] = ['The event in requested index is outdated and cleared', 'gone'];
        sendJson(response, 400, { errorCode: 401, message, cause, index: 2_000 });
      }
    });

    const args = ['exec-watch', '--after-index', '1', '/a', '--', 'x'];
    const result = await runCorralV2(args, { endpoints: member.url });

    expect([result.code, result.stderr]).toEqual([
      4,
      'Error:  401: The event in requested index is outdated and cleared (gone) [2000]\n',
    ]);
  });

  it('passes its stdout and environment to the program, and exits with 0 on SIGINT', async () => {
    const member = await memberWithHistory(changes.filter(({ dir }) => dir !== true));
    const script = 'echo $ETCD_WATCH_ACTION $ETCD_WATCH_MODIFIED_INDEX $ETCD_WATCH_KEY $FROM_US';
    const child = startEtcdctl(
      ['exec-watch', '--after-index', '4', '/a', '--', '/bin/sh', '-c', script],
      { ETCDCTL_ENDPOINTS: member.url, FROM_US: 'kept' },
    );
    let stdout = '';
    for await (const chunk of child.stdout) {
      stdout += String(chunk);
      // The programs run concurrently, so they print in any order.
      if (stdout.split('\n').length > 2) break;
    }

    child.kill('SIGINT');
    const [code, signal] = (await once(child, 'exit')) as [number, string | null];

    expect(stdout.trim().split('\n').sort()).toEqual(['delete 6 /a kept', 'set 5 /a kept']);
    expect([code, signal]).toEqual([0, null]);
  });
});
