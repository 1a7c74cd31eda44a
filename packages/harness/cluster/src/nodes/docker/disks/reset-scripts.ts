// The scripts that a reset runs to inspect and empty a node's disks. They are not part of the node image,
// because they must also run on the nodes of older releases. The `disks` script in docker/node defines the
// layout of the disks.

/**
 * A Perl program that changes nothing, and prints a `DiskUsage` as JSON. Its argument is a JSON object
 * with the paths `storeDirs`, the reset's `phase` and `stackServicePattern`.
 */
export const usageProgram = String.raw`use strict;
use Fcntl qw(O_NOFOLLOW);
use JSON::PP;
use List::Util qw(uniq);
use constant O_PATH => 010000000;
my $request = decode_json $ARGV[0];

sub read_file { open my $file, '<', $_[0] or return ''; local $/; return <$file> // '' }
sub output { open my $pipe, '-|', @_ or die "cannot run $_[0]: $!\n"; local $/; return <$pipe> // '' }
sub children { opendir my $dir, $_[0] or return; return map { "$_[0]/$_" } grep { !/^\.\.?\z/ } readdir $dir }
# All paths are handled as bytes, but JSON is decoded into characters.
sub to_bytes { return map { utf8::encode(my $text = $_); $text } @_ }
sub unescape { return $_[0] =~ s/\\([0-7]{3})/chr oct $1/ger }
sub format_device { return (($_[0] >> 8) & 0xfff) . ':' . (($_[0] & 0xff) | (($_[0] >> 12) & 0xfff00)) }

# Follows a path as the kernel does, and records each directory entry on the way with its mount.
sub trace {
  my @names = split m{/}, $_[0];
  my ($dir, $link_count, @steps) = ('', 0);
  while (defined(my $name = shift @names)) {
    next if $name eq '' || $name eq '.';
    my $path = $name eq '..' ? $dir =~ s{/[^/]*\z}{}r : "$dir/$name";
    my $entry;
    $link_count < 40 && sysopen($entry, $path || '/', O_PATH | O_NOFOLLOW)
      or return { steps => \@steps, exists => \0 };
    my ($mount) = read_file('/proc/self/fdinfo/' . fileno $entry) =~ /^mnt_id:\s*(\d+)/m
      or die "cannot find the mount of $path\n";
    push @steps, { mount => $mount, path => $path || '/' };
    my $target = readlink $path;
    if (!defined $target) { $dir = $path; next }
    $link_count++;
    $dir = '' if $target =~ m{^/};
    unshift @names, split m{/}, $target;
  }
  return { steps => \@steps, exists => \1 };
}

my @disks;
for (split /\n/, read_file '/usr/lib/corral/machine/disks') {
  my $path = s/^\d+ //r;
  my $device = format_device((stat read_file '/run/corral-disks/' . @disks . '.device')[6]);
  push @disks, { path => $path, device => $device, trace => trace $path };
}

# A query would start a Docker daemon that is stopped, so its data is then recognized by its layout.
my @docker_dirs = output('sh', '-c',
  'systemctl --quiet is-active docker.service && timeout 10 docker info --format "{{.DockerRootDir}}"') =~ m{^(/.*)}m;
@docker_dirs = grep { -d "$_/containers" && -d "$_/volumes" } split /\0/,
  output 'find', map({ $_->{path} } @disks), qw(-xdev -name engine-id -printf %h\0)
  unless @docker_dirs;
# The configured paths may lead through symbolic links, which Docker needs at its next start.
my $flags = output(qw(systemctl show --property=ExecStart --property=Environment docker.service))
  . read_file('/etc/default/docker') =~ s/^\s*#.*//gmr;
my ($config_file) = ($flags =~ /--config-file[= ]([^\s"']+)/, '/etc/docker/daemon.json');
my $config = eval { decode_json read_file $config_file } // {};
push @docker_dirs, to_bytes($config->{'data-root'} || ()), $flags =~ /--data-root[= ]([^\s"']+)/g,
  read_file('/etc/containerd/config.toml') =~ /^root *= *["'](.+?)["']/m, '/var/lib/docker', '/var/lib/containerd';

sub read_cgroup {
  my $lines = read_file "$_[0]/cgroup";
  return ($lines =~ m{^\d+:name=systemd:(/.+)}m, $lines =~ /^0::(.*)/m)[0];
}
my $root_cgroup = read_cgroup('/proc/1') =~ s{/(init\.scope)?\z}{}r;

# Tells whether a process is in a container or in one of the user's services, which the reset has yet to stop.
sub will_stop {
  my ($process) = @_;
  return 0 if $request->{phase} eq 'after-stop';
  return 1 if readlink("$process/ns/pid") ne readlink '/proc/1/ns/pid';
  my ($service) = grep { /\.service\z/ } split m{/}, substr read_cgroup($process), length $root_cgroup;
  return $service && $service !~ $request->{stackServicePattern};
}

# Every dockerd and containerd keeps a database open in its data root, however that root was configured.
for my $fd (map { children "$_/fd" } grep { m{/\d+\z} } children '/proc') {
  my ($process, $file) = ($fd =~ s{/fd/\d+\z}{}r, readlink $fd);
  my ($dir, $database) = $file =~ m{\A(/.+)/(buildkit/cache|io\.containerd\.metadata\.v1\.bolt/meta)\.db\z}s or next;
  # A standalone BuildKit has a database of the same name.
  next if $database eq 'buildkit/cache' && !-d "$process/root$dir/containers";
  next if will_stop $process;
  my ($device, $inode) = stat $fd or next;
  # If the daemon has mounts of its own, its path is not valid here, and only its disk is known.
  push @docker_dirs, join(':', (stat $file)[0, 1]) eq "$device:$inode" ? $dir
    : map { $_->{path} } grep { $_->{device} eq format_device $device } @disks;
}
@docker_dirs = uniq @docker_dirs;
my @volume_entries = map { children "$_/volumes" } @docker_dirs;

# etcd's unit may have mounts of its own, which only its open files reveal.
my @store_files = grep { readlink =~ m{/member/|\.wal\z} } map { children "/proc/$_/fd" }
  output(qw(systemctl show --value --property=MainPID etcd2.service etcd.service)) =~ /\d+/g;

my @mounts;
for (split /\n/, read_file '/proc/self/mountinfo') {
  my ($id, $parent, $device, $root, $path) = map { unescape $_ } split / /;
  my @backing = read_file("/sys/dev/block/$device/loop/backing_file") =~ /(.+)/;
  # The layers of the node's root are paths on the host. Those of Docker's containers are spared anyway.
  push @backing, map { unescape $_ } map { split /:/ } /,(?:lower|upper|work)dir\+?=([^,]+)/g
    if $path ne '/' && !grep { index($path, "$_/") == 0 } @docker_dirs;
  push @backing, $path if grep({ $_->{device} eq $device } @disks) && -S $path;
  push @mounts, { id => $id, parent => $parent, device => $device, root => $root, path => $path,
    backing => [map { trace $_ } @backing] };
}

print JSON::PP->new->encode({
  disks => \@disks,
  mounts => \@mounts,
  dockerDirs => [map { trace $_ } @docker_dirs, grep { !m{/volumes\z} } map { children $_ } @docker_dirs],
  volumeDirs => [map { trace $_ } map({ "$_/volumes" } @docker_dirs), map { "$_/_data" } grep { -d } @volume_entries],
  volumeMetadata => [map { trace $_ } grep { -e } map { -d $_ ? "$_/opts.json" : $_ } @volume_entries],
  storeDirs => [map { trace $_ } map { ($_, children "$_/member") } to_bytes @{ $request->{storeDirs} }],
  storeDevices => [map { format_device((stat)[0]) } @store_files],
});`;

/**
 * A Perl program that gives the current directory the contents of the directory in its first argument.
 * The other arguments are `spare=/PATH` for an entry that stays as it is, and `keep=/PATH` for an entry
 * that is emptied in place. The paths are relative to the current directory.
 */
export const restoreProgram = String.raw`use strict;
my $original = shift;
my (%is_spared, %is_kept);
for (@ARGV) {
  my ($action, $path) = split /=/, $_, 2;
  $is_spared{$path} = 1 if $action eq 'spare';
  do { $is_kept{$path} = 1 } while $path =~ s{/[^/]*\z}{};
}

sub run { system(@_) == 0 or exit 1 }
sub names { opendir my $dir, $_[0] or die "cannot read $_[0]: $!\n"; return grep { !/^\.\.?\z/ } readdir $dir }
sub kind { return -l $_[0] ? 'link' : -d _ ? 'directory' : -f _ ? 'file' : '' }

sub empty {
  my ($path) = @_;
  return if $is_spared{$path};
  truncate ".$path", 0 or die "cannot empty $path: $!\n" if kind(".$path") eq 'file';
  return if kind(".$path") ne 'directory';
  my @entries = map { "$path/$_" } names ".$path";
  my @unused = map { ".$_" } grep { !$is_kept{$_} } @entries;
  run 'find', splice(@unused, 0, 500), qw(-xdev -delete) while @unused;
  empty($_) for grep { $is_kept{$_} } @entries;
}

sub copy {
  my ($path) = @_;
  my $kind = kind ".$path";
  return if $is_spared{$path} || $kind ne kind "$original$path";
  run qw(cp -p), "$original$path", ".$path" if $kind eq 'file';
  return if $kind ne 'directory';
  return run qw(cp -a), "$original$path/.", ".$path" unless names ".$path";
  for my $entry (map { "$path/$_" } names "$original$path") {
    if (lstat ".$entry") { copy($entry) } else { run qw(cp -a), "$original$entry", ".$entry" }
  }
  my ($mode, $owner, $group) = (stat "$original$path")[2, 4, 5];
  chown($owner, $group, ".$path") && chmod($mode & 07777, ".$path") or die "cannot restore .$path: $!\n";
}

empty '';
copy '';`;

/**
 * A script that restores a disk's initial contents. It copies them from the directory that the disk is
 * mounted over. Its arguments are the disk's index, the source of `restoreProgram`, and that program's
 * arguments. The script must run in its own mount namespace, where it uses a bind mount to see the disk
 * without the file systems that are mounted on the disk.
 */
export const resetDiskScript = `set -e
root=/run/corral-disks/$1 file=/usr/lib/corral/disk-files/$1.ext4 program=$2
shift 2
exec 9>/run/corral-disks/lock
flock 9
mount --no-mtab --bind $root/data $root/data
cd $root/data
device=$(cat $root.device)
if [ "$(stat -c %d .) $(stat -c %i $file)" != "$(stat -c %r $device) $(losetup --raw -nO BACK-INO $device)" ]; then
  echo "$1 is no longer the disk that Corral mounted there; reboot the node to mount it again" >&2
  exit 1
fi
while [ "$(stat -c %d "$1")" = "$(stat -c %d .)" ]; do umount --no-mtab --lazy "$1"; done
perl -e "$program" "$@"
# Otherwise a power loss would bring the old files back.
sync --file-system .`;

/**
 * A Perl program that prints extra settings for the unit of coreos-cloudinit. With these settings, a file
 * that is the source of a bind mount is overwritten in place. The arguments are a directory for symlinks, and
 * then the path and the owner of each file in `write_files`.
 *
 * coreos-cloudinit normally replaces a file with a new one, so the bind mounts would keep showing the deleted
 * file. It cannot replace a mount point, however. The settings therefore mount each such file on itself, in
 * that unit's mount namespace only.
 */
export const overwriteInPlaceProgram = String.raw`use strict;
my ($link_dir, %owners) = @ARGV;
sub identify { return join ':', (lstat $_[0])[0, 1] }

open my $mounts, '<', '/proc/self/mountinfo' or die "cannot list the mounts: $!\n";
my %mounted_files = map { $_ => identify $_ }
  map { $_->[4] =~ s/\\([0-7]{3})/chr oct $1/ger } grep { $_->[3] ne '/' } map { [split / /] } <$mounts>;
my %is_mounted = reverse %mounted_files;
my $count = 0;
for my $path (grep { -f && !$mounted_files{$_} && $is_mounted{ identify $_ } } keys %owners) {
  # Overwriting does not set the owner. As at a boot, the file belongs to root if its owner is unknown.
  chown 0, 0, $path;
  system 'chown', '--', $owners{$path} =~ s/:\z//r, $path;
  # A link keeps the user's path out of the unit file, where many characters have a special meaning.
  my $link = "$link_dir/" . $count++;
  mkdir $link_dir;
  symlink $path, $link or die "cannot create $link: $!\n";
  print "BindPaths=$link\n";
}`;
