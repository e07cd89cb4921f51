namespace KvStore.Storage.Vfs;

/// <summary>
/// Tracks the open files of a <see cref="MemoryFileSystem"/>, to apply the strictest rules that Windows has for handles that
/// share all access. Guarded by the file system's lock.
/// <para>Rules: (1) an open file can be renamed, but not replaced; (2) the name of a deleted file stays listed and cannot be used
/// until its last handle is closed; (3) a name has none of the reserved characters, and no final dot or space.</para>
/// </summary>
internal sealed class OpenNames
{
    private const int InvalidName = 123;
    private const string Reserved = "<>:\"|?*\\";

    private readonly Dictionary<string, Name> _open = [];

    internal IEnumerable<string> Deleted => _open.Values.Where(name => name.IsDeleted).Select(name => name.Path);

    internal Name Open(string path)
    {
        if (!_open.TryGetValue(path, out Name? name))
            _open[path] = name = new Name { Path = path };
        name.Handles++;
        return name;
    }

    internal void Close(Name name)
    {
        if (--name.Handles == 0)
            _open.Remove(name.Path);
    }

    internal void Delete(string path)
    {
        if (_open.TryGetValue(path, out Name? name))
            name.IsDeleted = true;
    }

    internal void Rename(string from, string to)
    {
        RequireFree("rename", to);
        if (!_open.Remove(from, out Name? name))
            return;
        name.Path = to;
        _open[to] = name;
    }

    /// <summary>Throws unless a file may be given this name.</summary>
    internal void RequireFree(string operation, string path)
    {
        if (_open.ContainsKey(path))
            throw new StorageIOException(operation, path, WindowsCalls.AccessDenied, "A file of this name is still open");
        if (Path.GetFileName(path).Any(letter => Reserved.Contains(letter)) || path[^1] is '.' or ' ')
            throw new StorageIOException(operation, path, InvalidName, "The name is not valid on Windows");
    }

    internal sealed class Name
    {
        public required string Path { get; set; }

        public int Handles { get; set; }

        public bool IsDeleted { get; set; }
    }
}
