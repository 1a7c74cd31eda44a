// Generates variants of the service in examples/service, some correct and some buggy, each with a
// copy of the example's test.

const firstPort = 8_123;
/** The source line with which the example service switches to the next endpoint after an etcd error. */
const rotateEndpoints = 'endpoints.push(endpoints.shift());';

/**
 * Each variant is the example service with the text `from` replaced by `to`. If `follower` is set,
 * the service contacts a follower first. If `isOutage` is set, the test also runs the outage
 * snippet from docs/reference/test-library.md.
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
 * Returns `services`, which maps file names to the source and test of each variant. Each variant
 * listens on its own port. Also returns `workloadTest`, the workload example in `markdown`
 * (docs/reference/test-library.md).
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
