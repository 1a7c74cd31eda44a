// The health check of the single-container cluster image. Exits with 0 if the cluster is healthy, and
// with 1 otherwise. Port 8080 responds only after a test write has succeeded. From then on, at least
// one member must report that it can commit writes. The check runs every two seconds, so it uses
// node:http, which loads faster than fetch().
import { get } from 'node:http';

const ports = [2379, 22379, 32379];
const timeout = 5_000;

/** Resolves to the response body, whatever the status code. */
function fetchBody(path, port) {
  return new Promise((resolve, reject) => {
    const request = get({ host: '127.0.0.1', port, path, timeout, agent: false }, (response) => {
      let body = '';
      response.setEncoding('utf8').on('data', (chunk) => (body += chunk));
      response.on('end', () => resolve(body));
    });
    request.on('timeout', () => request.destroy(new Error(`no response on port ${port}`)));
    request.on('error', reject);
  });
}

try {
  await fetchBody('/', 8080);
  await Promise.any(
    ports.map(async (port) => {
      const { health } = JSON.parse(await fetchBody('/health', port));
      if (health !== 'true') throw new Error(`the member on port ${port} cannot commit writes`);
    }),
  );
} catch (error) {
  console.error(error.errors?.join('\n') ?? error.message);
  process.exitCode = 1;
}
// Exit without waiting for the responses of the other members.
process.exit();
