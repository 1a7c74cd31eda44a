// The health check of a container that is a whole cluster: exit 0 when it is well, 1 otherwise. Port 8080 answers once
// a write was proven. From then on a member has to say that it can write. It runs every other second, and node:http
// loads sooner than fetch().
import { get } from 'node:http';

const ports = [2379, 22379, 32379];
const timeout = 5_000;

/** Resolves with the body of any answer. */
function ask(path, port) {
  return new Promise((resolve, reject) => {
    const asked = get({ host: '127.0.0.1', port, path, timeout }, (answer) => {
      let body = '';
      answer.setEncoding('utf8').on('data', (text) => (body += text));
      answer.on('end', () => resolve(body));
    });
    asked.on('timeout', () => asked.destroy(new Error(`no response on port ${port}`)));
    asked.on('error', reject);
  });
}

try {
  await ask('/', 8080);
  await Promise.any(
    ports.map(async (port) => {
      const { health } = JSON.parse(await ask('/health', port));
      if (health !== 'true') throw new Error(`the member on port ${port} cannot commit writes`);
    }),
  );
} catch (error) {
  console.error(error.errors?.join('\n') ?? error.message);
  process.exitCode = 1;
}
// Answers that are still on their way hold nothing up.
process.exit();
