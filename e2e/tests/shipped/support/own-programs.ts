// Services of users, a good one and others, each with the test of examples/service.

const firstPort = 8_123;
/** The part of the service that answers to an error of etcd. */
const goesOn = 'endpoints.push(endpoints.shift());';

/** The words of each service in place of the good one's; `follower`: it asks one first. */
const kinds = [
  { name: 'good' },
  { name: 'good-in-an-outage', isOutage: true },
  { name: 'ends-at-an-error', from: goesOn, to: 'process.exit(1);' },
  { name: 'ends-at-an-error-of-a-follower', from: goesOn, to: 'process.exit(1);', follower: true },
  { name: 'knows-one-address', from: goesOn, to: '' },
  { name: 'calls-lost-notes-saved', from: 'writeHead(503)', to: 'writeHead(200)', follower: true },
] as const;

/**
 * Files by their names: `originalTest` for each service, which has a port of its own, with the outage of docs/test-library.md for
 * one of them; and that page's own test, `workloadTest`.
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
