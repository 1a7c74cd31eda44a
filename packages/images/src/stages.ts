// Reduces a Dockerfile to the stages of one target. Without BuildKit, Docker runs every stage that
// precedes the target, whether it is needed or not. See FROM and COPY --from in the Dockerfile
// reference at docs.docker.com.

/** Returns the text before the first stage, followed by `target` and the stages that it depends on. */
export function stagesFor(dockerfile: string, target: string): string {
  const [head = '', ...rest] = dockerfile.split(/^(?=FROM )/m);
  const stages = rest.map((text) => {
    const [, from = '', name = ''] = /^FROM\s+(\S+)(?:\s+AS\s+(\S+))?/i.exec(text) ?? [];
    const copied = [...text.matchAll(/--from=(\S+)/g)].map(([, one = '']) => one);
    return { name, text, needs: [from, ...copied] };
  });
  const wanted = new Set([target]);
  for (const { name, needs } of [...stages].reverse()) {
    if (wanted.has(name)) for (const need of needs) wanted.add(need);
  }
  return (
    head +
    stages
      .filter(({ name }) => wanted.has(name))
      .map(({ text }) => text)
      .join('')
  );
}
