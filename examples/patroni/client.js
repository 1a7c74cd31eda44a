#!/usr/bin/env node
// The client for the set workload. It stores each ID as a row, on the node that the request names.
import { createInterface } from 'node:readline';
import { Pool } from 'pg';

async function handle(pool, { op, value }) {
  if (op === 'setup') {
    await pool.query('create table if not exists orders (id bigint)');
    return { type: 'ok', features: ['repeatable-read'] };
  }
  if (op === 'add') {
    // The timeout is on the client, because a cancelled wait for the replica looks like a commit.
    const text = 'insert into orders values ($1)';
    await pool.query({ text, values: [value], query_timeout: 2_500 });
  } else if (op === 'read' || op === 'read-copy') {
    // A replica rejects a read-write transaction.
    const mode = op === 'read' ? 'read write' : 'read only';
    const [, { rows }] = await pool.query(`set transaction ${mode}; select id from orders`);
    return { type: 'ok', value: rows.map(({ id }) => Number(id)) };
  } else return { type: 'unsupported' };
  return { type: 'ok' };
}

// These codes mean that the server is down, is starting, or is a replica (the last two).
const rejections = new Set(['ECONNREFUSED', '57P03', '25006', '0A000']);
let nodePool;
for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  nodePool ??= new Pool({
    connectionString: `postgres://postgres@${request.addresses[request.node][5432]}/postgres`,
    connectionTimeoutMillis: 2_500,
  }).on('error', (error) => console.error(error.message));
  const response = await handle(nodePool, request).catch((error) => ({
    type: rejections.has(error.code) ? 'fail' : 'unknown',
    error: error.message,
  }));
  console.log(JSON.stringify({ id: request.id, ...response }));
}
await nodePool?.end();
