// Makes the `docker` commands that Corral runs in a node use that node's own Docker daemon.

/**
 * A line of shell script that must precede Corral's `docker` commands in a node. The commands would otherwise
 * use root's Docker context, which may point to another machine if the user has mounted ~/.docker.
 */
export const pinNodeEngine = 'export DOCKER_HOST=unix:///run/docker.sock';
