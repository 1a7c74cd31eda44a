// Tests that logs from several nodes, which arrive in chunks, are merged in time order.
import { expect, it } from 'vitest';
import { UnitLogs } from '../../src/client/unit-logs.js';
import type { LogQuery, LogSource, NodeAccess } from '../../src/nodes/access/access.js';
import type { LogLine } from '../../src/nodes/access/log-lines.js';
import type { NodeStatus } from '../../src/model/status/status.js';

type ChunksByNode = Readonly<Record<string, readonly (readonly number[])[]>>;

/**
 * Creates `UnitLogs` over fake per-node logs, which return one chunk of lines per read. Each line
 * is given as a number, which serves as both its text and its timestamp.
 */
function createUnitLogs(chunks: ChunksByNode, queries: LogQuery[] = []): UnitLogs {
  const names = Object.keys(chunks);
  const access = ({ name }: Pick<NodeStatus, 'name'>): NodeAccess => {
    const remainingChunks = [...(chunks[name] ?? [])];
    const next = (): Promise<readonly LogLine[]> =>
      Promise.resolve(
        (remainingChunks.shift() ?? []).map((time) => ({
          node: name,
          text: `${time}`,
          time: `${time}`,
        })),
      );
    const source = { seen: true, next } as unknown as LogSource;
    const log = (query: LogQuery): LogSource => {
      queries.push(query);
      return source;
    };
    return { node: name, log } as unknown as NodeAccess;
  };
  const nodes = names.map((name) => ({ name }));
  const cluster = { plan: { nodes }, access, status: () => Promise.resolve({ nodes }) };
  return new UnitLogs(cluster as unknown as ConstructorParameters<typeof UnitLogs>[0], {
    unit: 'web.service',
    follow: false,
    environment: {},
    last: { count: 3 },
  });
}

const chunks = { n1: [[1, 4], [5], [9]], n2: [[2, 3, 6, 7, 8]] };

it('holds back a line while another node could still return an earlier one', async () => {
  const logs = createUnitLogs(chunks);
  const batches: string[][] = [];
  for (;;) {
    const lines = await logs.next();
    if (lines.length === 0) break;
    batches.push(lines.map(({ text }) => text));
  }

  expect(batches).toEqual([['1', '2', '3', '4'], ['5'], ['6', '7', '8'], ['9']]);
});

it('returns all lines at once from `more()`', async () => {
  const lines = await createUnitLogs(chunks).more();

  expect(lines.map(({ text }) => text).join('')).toBe('123456789');
});

it("resolves `more()` even if a node's log keeps growing", async () => {
  const logs = createUnitLogs({ n1: [[1], [], [5]], n2: [[2], [3], [4], []] });

  const batches = [await logs.more(), await logs.more()];

  expect(batches.map((lines) => lines.map(({ text }) => text).join(''))).toEqual(['1234', '5']);
});

it('passes the line limit to the log query of every node', async () => {
  const queries: LogQuery[] = [];
  await createUnitLogs(chunks, queries).next();

  expect(queries.map(({ last }) => last)).toEqual([{ count: 3 }, { count: 3 }]);
});
