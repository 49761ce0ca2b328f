"""Stand-ins for Marathon and Metronome, as frameworks on the v1 scheduler API of Mesos."""
