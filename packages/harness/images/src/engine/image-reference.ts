// Converts the image names that an engine reports to the names that Corral uses.

/**
 * Removes the registry prefix that Podman adds to every image name, so that `localhost/corral/node` becomes
 * `corral/node`. The names of images other than Corral's are left unchanged.
 */
export function shortenImageReference(reference: string): string {
  return reference.replace(/^(localhost|docker\.io)\/(?=corral\/)/, '');
}
