// Writes the current time to etcd ten times a second. If a member does not respond, the next write goes
// to the next member.
import { setTimeout as sleep } from 'node:timers/promises';

const endpoints = process.env['ETCD_ENDPOINTS'].split(',');

async function beat() {
  const body = JSON.stringify({ key: btoa('heartbeat'), value: btoa(String(Date.now())) });
  const signal = AbortSignal.timeout(1_000);
  await fetch(`${endpoints[0]}/v3/kv/put`, { method: 'POST', body, signal });
}

for (;;) {
  await beat().catch(() => endpoints.push(endpoints.shift()));
  await sleep(100);
}
