namespace KvStore.Server;

/// <summary>The exit codes of a node's process. docs/reference/commands.md has the same table.</summary>
internal static class NodeExitCode
{
    /// <summary>Stopped on request, or no longer a member of the ring. No restart is needed.</summary>
    public const int Stopped = 0;

    /// <summary>The node stopped itself because of a bug or a failed disk write. A restart may help.</summary>
    public const int HadToStop = 1;

    /// <summary>Wrong command line; nothing was started.</summary>
    public const int Usage = 2;

    /// <summary>Invalid settings, all of which are listed; nothing was started.</summary>
    public const int Settings = 3;

    /// <summary>The data directory is in use, damaged, inaccessible or another node's; nothing was started.</summary>
    public const int Data = 4;

    /// <summary>A port is in use, or a host name does not belong to this machine.</summary>
    public const int Ports = 5;
}
