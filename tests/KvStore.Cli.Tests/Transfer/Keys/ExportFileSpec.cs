using KvStore.Core.Objects;
using KvStore.Transfer;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>An export file is either complete or absent, and replaces another file only on request.</summary>
public sealed class ExportFileSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-export-").FullName;

    private string Target => Path.Combine(_folder, "all.csv");

    private string Partial => Path.Combine(Target + ExportFile.FolderSuffix, ExportFile.RowsName);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void An_export_has_each_row_once_however_often_it_is_interrupted()
    {
        var random = new Random(1);
        var rows = Generated(random, 100);
        while (true)
        {
            Assert.False(File.Exists(Target));
            using var file = Open(ResumeMode.Resume);
            var next = (int)file.Start.Rows;
            for (; next < rows.Count && random.Next(10) > 0; next++)
            {
                if (random.Next(5) == 0) file.Save(After(next));
                file.Write(rows[next]);
            }
            if (next == rows.Count)
            {
                file.Finish(After(next));
                break;
            }
            File.AppendAllText(Partial, new string('x', 50_000));
        }
        Assert.Equal(Written(rows, RowFormat.Csv), File.ReadAllBytes(Target));
        Assert.Equal([Target], Directory.GetFileSystemEntries(_folder));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(Target).UnixFileMode);
    }

    [Fact]
    public void An_RDB_file_has_each_key_once_and_one_checksum_however_often_it_is_interrupted()
    {
        var list = Of("list", "") with { Type = ObjectType.List, Members = [new Member(default, new byte[700_000])] };
        FileRow[][] keys =
        [
            [Of("a", "earlier") with { Sibling = 1 }, Of("a", "1") with { Sibling = 2, ExpiresAt = 5 }],
            [list with { Sibling = 1 }, list with { Sibling = 2 }, list with { Sibling = 3 }],
            [Of("b", "2") with { Bucket = FileRow.BucketOf(3) }],
        ];
        for (var run = 0; run <= keys.Length + 1; run++)
        {
            using var writer = new RdbRowWriter();
            using var file = new ExportFile(Target, "job", writer, ResumeMode.Resume, overwrites: false);
            foreach (var row in keys.ElementAtOrDefault(run) ?? []) file.Write(row);
            if (run < keys.Length) file.Save(After(run + 1));
            else if (run > keys.Length) file.Finish(file.Start);
            else
            {
                // The first attempt to finish fails after the file is complete.
                File.WriteAllText(Target, "in the way");
                Assert.Throws<IOException>(() => file.Finish(file.Start));
                File.Delete(Target);
            }
        }
        Assert.Equal(
            ["default a=1 5 1", .. Enumerable.Repeat("default list= 0 700016", 3), "db3 b=2 0 1"],
            Taken(File.ReadAllBytes(Target)).Select(row => $"{row.Bucket} {Pairs([row])} {row.ExpiresAt} {row.Bytes}"));
    }

    [Fact]
    public void A_crash_after_the_final_rename_is_cleaned_up()
    {
        using (var file = Open()) file.Save(After(0), isWhole: true);
        File.Move(Partial, Target);
        using (var file = Open(ResumeMode.Resume)) file.Finish(file.Start);
        Assert.Equal([Target], Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public void A_file_is_replaced_only_on_request_and_only_at_the_end()
    {
        using (var file = Open())
        {
            File.WriteAllText(Target, "mine");
            Assert.Throws<IOException>(() => file.Finish(After(0)));
        }
        AssertRefused("exists already", () => Open(ResumeMode.Restart));
        using var again = Open(ResumeMode.Restart, overwrites: true);
        Assert.Equal("mine", File.ReadAllText(Target));
        again.Finish(After(0));
        Assert.Empty(Taken(File.ReadAllBytes(Target)));
    }

    [Fact]
    public void A_link_is_never_replaced()
    {
        File.CreateSymbolicLink(Target, Path.Combine(_folder, "other"));
        AssertRefused("a link", () => Open(overwrites: true));
    }

    [Fact]
    public void An_unfinished_export_resumes_only_with_its_original_options()
    {
        using (Open()) AssertRefused("another kv", () => Open(ResumeMode.Restart));
        AssertRefused("Add --resume", () => Open());
        AssertRefused("other options", () => Open(ResumeMode.Resume, job: "another"));
        AssertRefused("not finished", () => ImportInput.Open(Partial, default));
        File.WriteAllText(Partial, "");
        AssertRefused("lost rows", () => Open(ResumeMode.Resume));
        File.WriteAllText(Path.Combine(Target + ExportFile.FolderSuffix, "progress"), "{}");
        AssertRefused("damaged", () => Open(ResumeMode.Resume));
    }

    private static ExportPosition After(int rows) => new(0, (ulong)rows, rows, rows);

    private static void AssertRefused(string words, Func<object> open) =>
        Assert.Contains(words, Assert.Throws<TransferException>(open).Message, StringComparison.Ordinal);

    private ExportFile Open(ResumeMode unfinished = ResumeMode.Refuse, bool overwrites = false, string job = "job") =>
        new(Target, job, new RowWriter(RowFormat.Csv, isPlain: false, isStream: false), unfinished, overwrites);
}
