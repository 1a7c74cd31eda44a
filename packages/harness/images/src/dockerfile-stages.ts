// Reduces a Dockerfile to the stages of one target. Without BuildKit, Docker runs every stage that
// precedes the target, whether it is needed or not. See FROM and COPY --from in the Dockerfile
// reference at docs.docker.com.

/** Keeps only the preamble, the `target` stage and the stages that it depends on. */
export function pruneStages(dockerfile: string, target: string): string {
  const [preamble = '', ...stageTexts] = dockerfile.split(/^(?=FROM )/m);
  const stages = stageTexts.map((text) => {
    const [, from = '', name = ''] = /^FROM\s+(\S+)(?:\s+AS\s+(\S+))?/i.exec(text) ?? [];
    const copySources = [...text.matchAll(/--from=(\S+)/g)].map(([, source = '']) => source);
    return { name, text, dependencies: [from, ...copySources] };
  });
  const requiredStages = new Set([target]);
  for (const { name, dependencies } of [...stages].reverse()) {
    if (requiredStages.has(name))
      for (const dependency of dependencies) requiredStages.add(dependency);
  }
  return (
    preamble +
    stages
      .filter(({ name }) => requiredStages.has(name))
      .map(({ text }) => text)
      .join('')
  );
}
