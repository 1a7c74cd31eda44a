// Keeps Corral's own `docker` commands in a node on that node's Docker daemon.

/**
 * A line of shell script that must precede such commands. They would otherwise follow root's Docker
 * context, which a mounted ~/.docker can point to another machine.
 */
export const pinNodeEngine = 'export DOCKER_HOST=unix:///run/docker.sock';
