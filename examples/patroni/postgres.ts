// A client for PostgreSQL and for Patroni's REST API, through the workers' published ports.
import type { Cluster } from 'corral/vitest';
import { Client } from 'pg';
import { vi } from 'vitest';

export const workers = ['w1', 'w2'];

/** The options of a workload. */
export function orders(cluster: Cluster) {
  const onPrimary = async (sql: string) => query(cluster, await findRole(cluster, 'primary'), sql);
  return {
    add: (id: number) => onPrimary(`insert into orders values (${id})`),
    read: () => onPrimary('select id from orders'),
    isReadRepeatable: true,
  };
}

/** Returns the first column of each row. */
export async function query(cluster: Cluster, node: string, sql: string): Promise<string[]> {
  const client = new Client({ ...cluster.published(node, 5432), user: 'postgres' });
  // A broken connection also rejects the query.
  client.on('error', () => {});
  try {
    await client.connect();
    const { rows } = await client.query({ text: sql, rowMode: 'array' });
    return rows.map(([value]) => String(value));
  } finally {
    void client.end();
  }
}

/** Returns the node that has the role, once one of `nodes` has it. */
export function waitForRole(cluster: Cluster, role: string, nodes = workers): Promise<string> {
  return vi.waitFor(() => findRole(cluster, role, nodes), { timeout: 120_000, interval: 250 });
}

/** Changes Patroni's dynamic configuration, which each node applies a moment later. */
export async function configure(cluster: Cluster, settings: object): Promise<void> {
  const url = `http://${cluster.published('w1', 8008).address}/config`;
  const response = await fetch(url, { method: 'PATCH', body: JSON.stringify(settings) });
  if (!response.ok) throw new Error(await response.text());
}

function findRole(cluster: Cluster, role: string, nodes = workers): Promise<string> {
  const checks = nodes.map(async (node) => {
    const url = `http://${cluster.published(node, 8008).address}/${role}`;
    const { ok } = await fetch(url, { method: 'HEAD', signal: AbortSignal.timeout(3_000) });
    if (!ok) throw new Error(`${node} is not ${role}`);
    return node;
  });
  return Promise.any(checks).catch(() => {
    throw new Error(`none of ${nodes.join(', ')} is ${role}`);
  });
}
