// Compares the metric names at /metrics with those that etcd dashboards use, and with those of a
// locally installed etcd.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ManualClock } from '@corral/kit/testing';
import { HttpMetrics } from '../src/api/v2/http/http-metrics.js';
import type { Backend } from '../src/member/common/backend.js';
import { MemberMetrics } from '../src/member/common/member-metrics.js';
import { Proposals } from '../src/member/requests/proposals.js';
import { PeerMetrics } from '../src/peer/peer-metrics.js';
import { frameType } from '../src/peer/codec.js';
import { get } from './support/api/exchange.js';
import { idleBackend } from './support/api/fake-backend.js';
import { startSingleMember } from './support/member.js';
import { hasEtcd, startEtcd } from './support/programs.js';

/**
 * Matches the etcd metrics that do not apply to Corral: those of missing features, and those of the
 * Go Prometheus client.
 */
const inapplicablePattern = /_grpc_proxy_|^go_|go_version|^promhttp_|^process_network_/;

function parseMetricNames(text: string): readonly string[] {
  return [...text.matchAll(/^# TYPE (\S+) /gm)].map(([, name = '']) => name).sort();
}

/**
 * Reads a list of metric names, one per line. A "- " prefix marks a metric that etcd 3.4 to 3.6 has
 * and Corral lacks (docs/components/store.md).
 */
function readNameList(file: string): readonly string[] {
  return readFileSync(join(import.meta.dirname, file), 'utf8')
    .trimEnd()
    .split('\n');
}
const knownMissing = readNameList('metric-names-v3.txt').filter((line) => line.startsWith('- '));

describe('metric names', () => {
  it('match the recorded list', async () => {
    await using member = await startSingleMember();

    const names = parseMetricNames((await get(member.url, '/metrics')).body);

    expect(names).toEqual(readNameList('metric-names.txt'));
  });

  it.runIf(hasEtcd)("include all of etcd's, except those listed as missing", async () => {
    await using member = await startSingleMember(['--enable-v3']);
    await using etcd = await startEtcd();
    const [corralNames, etcdNames] = await Promise.all(
      [member.url, etcd.url].map(async (url) =>
        parseMetricNames((await get(url, '/metrics')).body),
      ),
    );

    const missing = etcdNames!.filter(
      (name) => !inapplicablePattern.test(name) && !corralNames!.includes(name),
    );

    expect(missing.filter((name) => !knownMissing.includes(`- ${name}`))).toEqual([]);
    expect(corralNames!.filter((name) => knownMissing.includes(`- ${name}`))).toEqual([]);
  });
});

it('reports all members as known peers, and connected ones as active', async () => {
  const links = { a1: 'silent', b2: 5, c3: 'ended' } as const;
  const backend: Backend = {
    ...idleBackend,
    members: () => Object.keys(links).map((id) => ({ id, name: id, peerUrls: [], clientUrls: [] })),
    linkTo: (id) => links[id as keyof typeof links],
  };

  const lines = (await new HttpMetrics().render(backend)).split('\n');

  const peerLines = lines.filter((line) => /^etcd_network_\w+_peers\{/.test(line));
  expect(peerLines.map((line) => line.replace('etcd_network_', ''))).toEqual([
    ...['a1', 'b2', 'c3'].map((id) => `known_peers{Local="a1",Remote="${id}"} 1`),
    'active_peers{Local="a1",Remote="b2"} 1',
    'active_peers{Local="a1",Remote="c3"} 0',
  ]);
});

describe('PeerMetrics', () => {
  it('counts messages by type, and only while the peer is a member', () => {
    const metrics = new MemberMetrics();
    let isMember = true;
    const peer = new PeerMetrics(metrics, 'b', () => isMember);

    peer.recordSent(frameType.append, 1);
    peer.recordFailure(frameType.heartbeat);
    peer.recordBytesSent(100);
    isMember = false;
    peer.recordSent(frameType.append, 1);
    peer.recordBytesReceived(100);

    const lines = metrics.render();
    const labels = 'sendingType="message",remoteID="b"';
    expect(lines).toContain(
      `etcd_rafthttp_message_sent_latency_seconds_count{${labels},msgType="MsgApp"} 1`,
    );
    expect(lines).toContain(
      `etcd_rafthttp_message_sent_failed_total{${labels},msgType="MsgHeartbeat"} 1`,
    );
    expect(lines).toContain('etcd_network_peer_sent_failures_total{To="b"} 1');
    expect(lines).toContain('etcd_network_peer_sent_bytes_total{To="b"} 100');
    expect(lines.filter((line) => line.includes('From='))).toEqual([]);
  });
});

it('counts a proposal that is pending at shutdown as failed', async () => {
  const metrics = new MemberMetrics();
  const limits = { timeoutMs: 1, electionTimeoutMs: 1, resendMs: 1 };
  const proposals = new Proposals({
    session: 1,
    clock: new ManualClock(),
    limits: { ...limits, pendingBytesMax: 1_000 },
    metrics,
  });
  const pending = proposals.add({ kind: 'barrier' });

  proposals.failAll('E_RAFT_STOPPED');
  await pending;

  expect(metrics.render()).toContain('etcd_server_proposals_failed_total 1');
  expect(metrics.render()).toContain('etcd_server_proposal_failed_total 1');
});
