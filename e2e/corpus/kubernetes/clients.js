// Uses the API server of `corral run --kubernetes` over WebSocket and with repeated headers, and prints
// the results as JSON. If given a command as arguments, also runs it with two faults: its ConfigMap
// watch is first rejected, and then expires.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { WebSocket } from 'ws';

const { clusters, users } = JSON.parse(readFileSync(process.env.KUBECONFIG, 'utf8'));
const { server, 'certificate-authority-data': authority } = clusters[0].cluster;
const { token } = users[0].user;
const ca = atob(authority);
const secrets = '/api/v1/namespaces/default/secrets';

async function post(path, body, extraHeaders = {}) {
  const headers = {
    authorization: `Bearer ${token}`,
    'content-type': 'application/json',
    ...extraHeaders,
  };
  const clientRequest = request(server + path, { method: 'POST', headers, ca }).end(
    JSON.stringify(body),
  );
  const [response] = await once(clientRequest, 'response');
  return { warnings: response.headersDistinct.warning, body: await json(response) };
}

/** Resolves when the watch has closed. */
async function watch(path, query, accept = 'application/json') {
  const bearer = `base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString('base64url')}`;
  const options = { ca, origin: server, headers: { accept } };
  const socket = new WebSocket(`${server}${path}?watch=true&${query}`, [bearer, 'x'], options);
  const messages = [];
  socket.on('message', (data) => messages.push(new TextDecoder().decode(data)));
  const [code] = await once(socket, 'close');
  return { code, protocol: socket.protocol, messages };
}

async function failNext(name, kind) {
  const headers = { 'content-type': 'application/json' };
  const options = { method: 'POST', headers, body: JSON.stringify({ name, kind }) };
  return (await fetch(`${process.env.CORRAL_API_URL}/fail-next`, options)).json();
}

const review = await post(
  '/apis/authentication.k8s.io/v1/selfsubjectreviews',
  {},
  {
    'impersonate-user': 'ann',
    'impersonate-group': ['a', 'b'],
    'impersonate-extra-scopes': ['x', 'y'],
  },
);
const { warnings, body: created } = await post(secrets, {
  metadata: { name: 'a' },
  one: 1,
  two: 2,
});
const timedOut = await watch(secrets, 'timeoutSeconds=1');
// The API server does not cache Events, so compacting etcd also expires their watch history.
const compaction = JSON.stringify({ revision: created.metadata.resourceVersion });
await fetch(`${process.env.CORRAL_URL}/v3/kv/compaction`, { method: 'POST', body: compaction });
const fromStart = 'resourceVersion=1&timeoutSeconds=20';
const reallyExpired = await watch('/api/v1/events', fromStart);
await failNext('watch secrets in default: added a', 'watch-expired');
const ended = await watch(secrets, 'timeoutSeconds=20', 'application/vnd.kubernetes.protobuf');
const expired = await watch(secrets, fromStart);

const [command, ...args] = process.argv.slice(2);
let operator;
if (command !== undefined) {
  const planned = [
    await failNext('watch configmaps in default', 'refused'),
    await failNext('watch configmaps in default: added settings', 'watch-expired'),
  ];
  const [code] = await once(spawn(command, args, { stdio: ['ignore', 2, 2] }), 'exit');
  const fetchOutcome = async ({ id }) =>
    (await fetch(`${process.env.CORRAL_API_URL}/fail-next/${id}`)).json();
  const faults = await Promise.all(planned.map(fetchOutcome));
  operator = { code, faults };
}

const user = review.body.status.userInfo;
console.log(JSON.stringify({ user, warnings, timedOut, reallyExpired, ended, expired, operator }));
