// Generates variants of the service in examples/service, some correct and some buggy, each with a
// copy of the example's test.

const firstPort = 8_123;
/** The statement with which the service handles an etcd error by moving to the next endpoint. */
const goesOn = 'endpoints.push(endpoints.shift());';

/**
 * Each variant replaces `from` with `to` in the correct service. With `follower`, the service
 * contacts a follower first.
 */
const kinds = [
  { name: 'good' },
  { name: 'good-in-an-outage', isOutage: true },
  { name: 'ends-at-an-error', from: goesOn, to: 'process.exit(1);' },
  { name: 'ends-at-an-error-of-a-follower', from: goesOn, to: 'process.exit(1);', follower: true },
  { name: 'knows-one-address', from: goesOn, to: '' },
  { name: 'calls-lost-notes-saved', from: 'writeHead(503)', to: 'writeHead(200)', follower: true },
] as const;

/**
 * Returns the files of all variants by name (`services`), and the workload test from
 * docs/test-library.md (`workloadTest`). Each variant has its own port. The test of the `isOutage`
 * variant includes that page's outage snippet.
 */
export function ownPrograms(page: string, service: string, test: string) {
  const blocks = blocksOf(page);
  const outage = blocks.find((text) => text.startsWith('await cluster.loseLeader(')) ?? '';
  const files = kinds.flatMap((kind, i) => {
    const port = (text: string): string => text.replace(String(firstPort), String(firstPort + i));
    const program = 'from' in kind ? service.replace(kind.from, kind.to) : service;
    const own = test
      .replace('notes.js', `${kind.name}.js`)
      .replace(').join', 'follower' in kind ? ').toReversed().join' : ').join')
      .replace(/^ +await cluster\.kill/m, 'isOutage' in kind ? `${outage}$&` : '$&');
    return [
      [`${kind.name}.js`, port(program)],
      [`${kind.name}.test.ts`, port(own)],
    ] as const;
  });
  const load = blocks.find((text) => text.includes('cluster.workload(')) ?? '';
  return { services: Object.fromEntries(files), load };
}

function blocksOf(page: string): readonly string[] {
  return [...page.matchAll(/```ts\n(.+?)```/gs)].map(([, text = '']) => text);
}
