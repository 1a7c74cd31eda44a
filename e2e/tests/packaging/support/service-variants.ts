// Generates variants of the service in examples/service, some correct and some buggy, each with a
// copy of the example's test.

const firstPort = 8_123;
/** The statement with which the service handles an etcd error by moving to the next endpoint. */
const rotateEndpoints = 'endpoints.push(endpoints.shift());';

/**
 * Each variant replaces `from` with `to` in the correct service. With `follower`, the service
 * contacts a follower first.
 */
const variants = [
  { name: 'correct' },
  { name: 'correct-during-outage', isOutage: true },
  { name: 'exits-on-error', from: rotateEndpoints, to: 'process.exit(1);' },
  {
    name: 'exits-on-follower-error',
    from: rotateEndpoints,
    to: 'process.exit(1);',
    follower: true,
  },
  { name: 'uses-one-endpoint', from: rotateEndpoints, to: '' },
  {
    name: 'reports-lost-notes-as-saved',
    from: 'writeHead(503)',
    to: 'writeHead(200)',
    follower: true,
  },
] as const;

/**
 * Returns the files of all variants by name (`services`), and the workload test from
 * docs/test-library.md (`workloadTest`). Each variant has its own port. The test of the `isOutage`
 * variant includes that page's outage snippet.
 */
export function generateServiceVariants(
  markdown: string,
  originalService: string,
  originalTest: string,
) {
  const blocks = extractCodeBlocks(markdown);
  const outageSnippet = blocks.find((text) => text.startsWith('await cluster.loseLeader(')) ?? '';
  const files = variants.flatMap((variant, i) => {
    const withUniquePort = (text: string): string =>
      text.replace(String(firstPort), String(firstPort + i));
    const serviceSource =
      'from' in variant ? originalService.replace(variant.from, variant.to) : originalService;
    const testSource = originalTest
      .replace('notes.js', `${variant.name}.js`)
      .replace(').join', 'follower' in variant ? ').toReversed().join' : ').join')
      .replace(/^ +await cluster\.kill/m, 'isOutage' in variant ? `${outageSnippet}$&` : '$&');
    return [
      [`${variant.name}.js`, withUniquePort(serviceSource)],
      [`${variant.name}.test.ts`, withUniquePort(testSource)],
    ] as const;
  });
  const workloadTest = blocks.find((text) => text.includes('cluster.workload(')) ?? '';
  return { services: Object.fromEntries(files), workloadTest };
}

function extractCodeBlocks(markdown: string): readonly string[] {
  return [...markdown.matchAll(/```ts\n(.+?)```/gs)].map(([, text = '']) => text);
}
