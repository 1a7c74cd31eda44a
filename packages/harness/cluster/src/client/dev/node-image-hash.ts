// Identifies the node image that the current build would produce.

export async function currentNodeImageHash(): Promise<string> {
  const { nodeImageReference } = await import('@corral/images');
  return nodeImageReference().split(':').at(-1) ?? '';
}
