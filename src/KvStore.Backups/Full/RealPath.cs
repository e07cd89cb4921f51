namespace KvStore.Backups.Full;

/// <summary>Compares directories, whose paths may lead through symbolic links.</summary>
internal static class RealPath
{
    /// <summary>Ignores case where the system does.</summary>
    public static bool AreSame(string first, string second) => Path.GetRelativePath(Of(first), Of(second)) == ".";

    /// <summary>Returns a path without links, as far as it exists.</summary>
    public static string Of(string path)
    {
        var directory = new DirectoryInfo(Path.TrimEndingDirectorySeparator(path));
        if (directory.Parent is null) return directory.FullName;
        // A link's relative target starts from the real parent.
        var real = new DirectoryInfo(Path.Combine(Of(directory.Parent.FullName), directory.Name));
        var target = real.Exists ? real.ResolveLinkTarget(returnFinalTarget: false) : null;
        return target is null ? real.FullName : Of(target.FullName);
    }
}
