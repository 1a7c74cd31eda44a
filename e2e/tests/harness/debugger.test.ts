// Tests debugging the store, the proxy and the discovery service in a running cluster.
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { Cluster, DevOptions } from '@corral/cluster';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { test } from 'corral/vitest';
import { expect } from 'vitest';
import { Debugger } from '../../support/debugger.js';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { readMemberLog } from '../../support/helpers.js';
import { TreeCopy } from '../../support/tree-copy.js';

const kvCalls = 'packages/kv-raft/src/api/v3/calls/kv-calls.ts';
const putCheck = 'throwIfRejected(checkPut(request));';

/**
 * Starts a rollout while `pausedName` is at a breakpoint, and checks that it waits: it has neither ended nor
 * begun a step, which it would have to roll back.
 */
async function startWaitingRollout(cluster: Cluster, pausedName: string, options: DevOptions) {
  const events: string[] = [];
  const rollout = cluster
    .dev({
      ...options,
      onProgress: (event) => events.push(event.kind === 'warning' ? event.text : event.kind),
    })
    .finally(() => events.push('end'));
  await expect.poll(() => events, { timeout: 20_000 }).not.toEqual([]);
  const status = await cluster.status();
  expect(events).toEqual([expect.stringContaining(`${pausedName} is paused in a debugger`)]);
  return { rollout, status };
}

describeEachRuntime('a debugger on %s nodes', (runtime) => {
  const it = test.extend('spec', { runtime, central: 1, workers: 1, failover: 'quick' });

  it('stops at breakpoints in the sources', { timeout: 400_000 }, async ({ cluster }) => {
    using tree = new TreeCopy();
    tree.edit(
      kvCalls,
      putCheck,
      `if (request.key === 'bug') throw new Error('my bug');\n${putCheck}`,
    );
    const { text } = await buildComponent(findComponent('kv-raft'), tree.dir);
    const store = { component: 'kv-raft', text } as const;
    const { inspectors: [leader, proxy] = [] } = await cluster.dev({ ...store, inspect: true });
    const { nodes, discovery } = await cluster.status();
    const [leaderUrl, proxyUrl] = nodes.map(({ clientUrls }) => clientUrls[0] ?? '');
    const put = (key: string): Promise<Response> =>
      fetch(`${leaderUrl}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key: btoa(key) }) });
    let response: Promise<Response> | undefined;

    // An exception is logged with its line in the sources.
    await put('bug');
    await expect
      .poll(() => readMemberLog(cluster, 'n1'), { timeout: 20_000 })
      .toMatch(
        /Error: my bug\\n +at [^\\]*packages\/kv-raft\/src\/api\/v3\/calls\/kv-calls\.ts:\d+/,
      );

    // The inspector is reachable only through 127.0.0.1 of the host.
    const [host, port] = leader!.address.split(':');
    expect(host).toBe('127.0.0.1');
    await expect(once(connect(Number(port), '127.0.0.2'), 'connect')).rejects.toThrow();
    if (runtime === 'docker') {
      const listeners = await cluster.exec('n1', ['ss', '-Hltn', 'sport', '=', '9228']);
      expect(listeners.stdout).toMatch(/^LISTEN +\d+ +\d+ +127\.0\.0\.1:9228 .*\n$/);
    }

    using proxyDebugger = await Debugger.attach(proxy!.url);
    const path = await proxyDebugger.breakAt(
      join(tree.dir, 'packages/proxy/src/forward.ts'),
      'isPipelinableRead(request);',
      () => (response = fetch(`${proxyUrl}/v2/keys/`)),
      'request.url',
    );
    await proxyDebugger.resume();
    expect([path, (await response)?.status]).toEqual(['/v2/keys/', 200]);

    // A rollout waits for the leader to leave its breakpoint. Without `inspect`, it closes the inspector.
    using leaderDebugger = await Debugger.attach(leader!.url);
    const key = await leaderDebugger.breakAt(
      join(tree.dir, kvCalls),
      putCheck,
      () => (response = put('hello')),
      'request.key',
    );
    const { rollout, status } = await startWaitingRollout(cluster, 'n1', {
      ...store,
      nodes: ['n1'],
    });
    expect(status.nodes[0]?.pid).toBe(nodes[0]?.pid);
    await leaderDebugger.resume();
    expect([key, (await response)?.status]).toEqual(['hello', 200]);
    await rollout;
    await expect(fetch(`http://${leader!.address}/json/list`)).rejects.toThrow();

    // The discovery service is restarted after a crash, with its inspector.
    const built = await buildComponent(findComponent('discovery'), tree.dir);
    const service = { component: 'discovery-service', text: built.text } as const;
    const breakInService = (client: Debugger, expression: string): Promise<unknown> =>
      client.breakAt(
        join(tree.dir, 'packages/discovery-service/src/routes.ts'),
        'await createToken(options, request)',
        () => void fetch(`${discovery?.url}/new`).catch(() => undefined),
        expression,
      );
    const findInspectorUrl = async () =>
      (await cluster.dev({ ...service, inspect: true })).inspectors?.[0]?.url ?? '';
    const crashedUrl = await findInspectorUrl();
    {
      using crashingDebugger = await Debugger.attach(crashedUrl);
      await breakInService(crashingDebugger, 'void setImmediate(() => { throw new Error() })');
    }
    await expect.poll(findInspectorUrl).not.toBe(crashedUrl);
    await expect.poll(async () => (await fetch(`${discovery?.url}/new`)).status).toBe(200);

    // The daemon keeps responding while the discovery service is paused.
    using serviceDebugger = await Debugger.attach(await findInspectorUrl());
    const method = await breakInService(serviceDebugger, 'request.method');
    const waiting = await startWaitingRollout(cluster, 'discovery', service);
    expect([method, waiting.status.leader]).toEqual(['GET', 'n1']);

    // A reset does not wait for the debugger, even if it is queued behind a rollout that does.
    const [reset] = await Promise.all([
      cluster.dev({ ...service, text: undefined }),
      waiting.rollout,
    ]);
    expect(reset.nodes).toMatchObject([{ node: 'discovery', was: built.hash, now: null }]);
  });
});
