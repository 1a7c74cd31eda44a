# As on CoreOS, every user's PATH has the sbin directories, and /opt/bin for locally installed programs.
PATH=$PATH:/usr/sbin:/sbin:/opt/bin
