// Changes the membership of a cluster in a way that is also safe with a real etcd 3.4.
import { get, sendRawRequest } from './exchange.js';
import type { RawRequest, RawResponse } from './exchange.js';
import type { V3Client } from './v3-client.js';

type Change = 'memberAdd' | 'memberPromote' | 'memberRemove' | 'memberUpdate';

/** etcd sets no deadline of its own, so it would never respond to a change that Raft has lost. */
const deadline = { 'grpc-timeout': '15S' };

/**
 * Requests a membership change once the previous one is complete. etcd 3.4 responds to a change
 * before Raft has marked it as applied, and silently drops the next one if it arrives in between.
 * Raft serves a linearizable read only after that point.
 */
export async function changeMembership<Name extends Change>(
  client: V3Client,
  name: Name,
  request: Parameters<typeof client.call<Name>>[1],
) {
  await client.call('range', { key: 'k' }, deadline);
  return client.call(name, request, deadline);
}

/**
 * Sends a v2 request. After a membership change, waits with a quorum read through `leaderUrl`, for
 * the reason given at `changeMembership`. Rejected changes count too, because etcd validates most
 * of them only when it applies them.
 */
export async function sendAndSettle(
  url: string,
  request: RawRequest,
  leaderUrl = url,
): Promise<RawResponse> {
  const response = await sendRawRequest(url, request);
  if (request.method !== 'GET' && request.path.startsWith('/v2/members')) {
    await get(leaderUrl, '/v2/keys/?quorum=true');
  }
  return response;
}
