namespace KvStore.Redis.Commands.Copies;

/// <summary>Ends a command that needs a page which its copy lacks. The evaluation is void, and is repeated.</summary>
internal sealed class MissingPageException(KeyCopy copy) : Exception("A page has not been fetched yet.")
{
    public KeyCopy Copy { get; } = copy;
}
