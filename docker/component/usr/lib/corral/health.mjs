// The health check of the component images. Exits with 0 if the service is healthy, and with 1 otherwise.
//
//   node health.mjs etcd2|etcd-proxy|discovery-service [PATH]
//
// It reads the listen address from the flags and environment of PID 1, and requests PATH there. A member
// passes at /health if it can commit writes, and at /debug/member as soon as it responds. A proxy
// forwards both paths to a member.
import { readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';

const timeoutMs = 5_000;
const args = readFileSync('/proc/1/cmdline', 'utf8').split('\0');
const environment = new Map(
  readFileSync('/proc/1/environ', 'utf8')
    .split('\0')
    .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
);

function readOption(names, variable, fallback) {
  for (const [i, arg] of args.entries()) {
    const [, name, value] = /^--?([a-z-]+)(?:=(.*))?$/.exec(arg) ?? [];
    if (names.includes(name)) return value ?? args[i + 1];
  }
  return environment.get(variable) ?? fallback;
}

function findListenUrl() {
  if (process.argv[2] !== 'discovery-service') {
    const names = ['listen-client-urls'];
    const urls = readOption(names, 'ETCD_LISTEN_CLIENT_URLS', 'http://localhost:2379');
    return urls.split(',')[0];
  }
  const addr = readOption(['addr', 'a'], 'DISC_ADDR', ':8087');
  const scheme = readOption(['cert-file'], '', '') === '' ? 'http' : 'https';
  return `${scheme}://${addr.startsWith(':') ? `127.0.0.1${addr}` : addr}`;
}

const url = new URL(process.argv[3] ?? '/health', findListenUrl());
if (['0.0.0.0', '[::]'].includes(url.hostname)) url.hostname = '127.0.0.1';

/**
 * Loads the server's own certificate to use as the client certificate. A member that requires client
 * certificates accepts it, unless it is restricted to server authentication.
 */
function loadServerCertificate() {
  const cert = readOption(['cert-file'], 'ETCD_CERT_FILE', '');
  const key = readOption(['key-file'], 'ETCD_KEY_FILE', '');
  return cert === '' || key === '' ? {} : { cert: readFileSync(cert), key: readFileSync(key) };
}

const isSecure = url.protocol === 'https:';
const sendRequest = isSecure ? httpsRequest : httpRequest;
// Skip certificate verification: the server is in this container, and its certificate is not under
// test.
const options = {
  agent: false,
  timeout: timeoutMs,
  rejectUnauthorized: false,
  ...(isSecure && loadServerCertificate()),
};
const request = sendRequest(url, options, (response) => {
  response.resume();
  // A proxy without its own /health forwards the request. Any status below 500 counts as healthy.
  process.exitCode = response.statusCode < 500 ? 0 : 1;
});
request.on('timeout', () => request.destroy(new Error(`no response within ${timeoutMs / 1000} s`)));
request.on('error', (error) => {
  // A TLS alert, such as a rejected client certificate, shows that the server is running.
  if (/_ALERT_/.test(error.code)) return;
  console.error(`${url.href}: ${error.message}`);
  process.exitCode = 1;
});
request.end();
