// Shows chat messages as they arrive.
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

const urls = process.env.ETCD_ENDPOINTS.split(',');
const base64 = (text) => Buffer.from(text).toString('base64');
const chatRange = { key: base64('chat/'), range_end: base64('chat0') };

function post(url, path, request) {
  return fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(request) });
}

function decodeValue({ value }) {
  return Buffer.from(value, 'base64').toString();
}

async function watch(url, show) {
  const response = await post(url, 'watch', { create_request: chatRange });
  for await (const line of createInterface({ input: Readable.fromWeb(response.body) })) {
    const { result } = JSON.parse(line);
    if (result.created) show('- connected -');
    for (const { kv } of result.events ?? []) show(decodeValue(kv));
  }
}

export async function showChat(show) {
  for (let i = 0; ; i += 1) {
    await watch(urls[i % urls.length], show).catch(() => sleep(100));
  }
}
