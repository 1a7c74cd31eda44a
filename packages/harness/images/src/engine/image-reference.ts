// Converts the image names that an engine reports to the names that Corral uses.

/** Podman qualifies every name with a registry. Names other than Corral's are left unchanged. */
export function shortenImageReference(reference: string): string {
  return reference.replace(/^(localhost|docker\.io)\/(?=corral\/)/, '');
}
