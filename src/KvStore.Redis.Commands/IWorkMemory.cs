namespace KvStore.Redis.Commands;

/// <summary>The memory to which a running command is charged.</summary>
internal interface IWorkMemory
{
    /// <summary>Raises the command's charge to a total. Returns false if the command must end. It must not throw.</summary>
    bool TryHold(long total);
}
