// Tests debugging the store, the proxy and the discovery service in a running cluster.
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { DevOptions } from '@corral/cluster';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { expect } from 'vitest';
import { Debugger } from '../../support/debugger.js';
import { it, runtimes } from '../../support/fixtures.js';
import { execOnNode, readMemberLog } from '../../support/helpers.js';
import { TreeCopy } from '../../support/tree-copy.js';

const kvCalls = 'packages/kv-raft/src/api/v3/calls/kv-calls.ts';
const putCheck = 'throwIfRejected(checkPut(request));';

it.for(runtimes)(
  'stops at breakpoints in the sources on %s nodes',
  async (runtime, { bootCluster }) => {
    const cluster = await bootCluster({ runtime, central: 1, workers: 1 });
    using tree = new TreeCopy();
    tree.edit(
      kvCalls,
      putCheck,
      `if (request.key === 'bug') throw new Error('my bug');\n${putCheck}`,
    );
    const { text } = await buildComponent(findComponent('kv-raft'), tree.dir);
    const deploy = (options: Partial<DevOptions>) =>
      cluster.dev({ component: 'kv-raft', text, ...options });
    const { inspectors: [leader, proxy] = [] } = await deploy({ inspect: true });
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
      const listeners = await execOnNode(cluster, 'n1', ['ss', '-Hltn', 'sport', '=', '9228']);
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
    const warnings: string[] = [];
    const rollout = deploy({
      nodes: ['n1'],
      onProgress: (event) => event.kind === 'warning' && warnings.push(event.text),
    });
    await expect.poll(() => warnings.join(), { timeout: 20_000 }).toContain('paused in a debugger');
    expect((await cluster.resolve('n1')).pid).toBe(nodes[0]?.pid);
    await leaderDebugger.resume();
    expect([key, (await response)?.status]).toEqual(['hello', 200]);
    await rollout;
    await expect(fetch(`http://${leader!.address}/json/list`)).rejects.toThrow();

    // The daemon keeps responding while the discovery service is paused.
    const service = await buildComponent(findComponent('discovery'), tree.dir);
    const { inspectors: [serviceInspector] = [] } = await cluster.dev({
      component: 'discovery-service',
      text: service.text,
      inspect: true,
    });
    using serviceDebugger = await Debugger.attach(serviceInspector!.url);
    const method = await serviceDebugger.breakAt(
      join(tree.dir, 'packages/discovery-service/src/routes.ts'),
      'await createToken(options, request)',
      () => (response = fetch(`${discovery?.url}/new`)),
      'request.method',
    );
    expect([method, (await cluster.status()).leader]).toEqual(['GET', 'n1']);
    await serviceDebugger.resume();
    expect((await response)?.status).toBe(200);
  },
);
