using KvStore.Transfer.Keys;

namespace KvStore.Cli.Tests.Transfer.Keys;

public sealed class FileKindsSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv kinds ").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_portable_checks_refuse_links_and_devices_as_the_system_call_does()
    {
        var file = Path.Combine(_folder, "file");
        File.WriteAllText(file, "");
        string[] paths =
        [
            file, _folder, "/dev/null", $"{file}.absent", File.CreateSymbolicLink($"{file}.link", file).FullName,
            Directory.CreateSymbolicLink($"{file}.folder", _folder).FullName,
        ];

        Assert.Equal([file, file], paths.Where(FileKinds.IsPortableFile).Concat(paths.Where(FileKinds.IsRegularFile)));
        Assert.Equal([_folder, _folder], paths.Where(FileKinds.IsPortableOwnFolder).Concat(paths.Where(FileKinds.IsOwnFolder)));
    }
}
