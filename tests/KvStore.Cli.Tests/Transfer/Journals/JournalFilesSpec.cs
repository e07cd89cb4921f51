using System.Text;
using KvStore.Core.Journals;
using KvStore.Transfer;
using KvStore.Transfer.Journals;

namespace KvStore.Cli.Transfer.Journals;

public sealed class JournalFilesSpec : IDisposable
{
    private const string Header = "ordering,deleted,persistence_id,sequence_number,created,message,identifier,manifest,tags\n";

    private const string TabHeader =
        "ordering\tdeleted\tpersistence_id\tsequence_number\tcreated\tmessage\tidentifier\tmanifest\ttags\n";

    private readonly List<string> _notes = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-sql-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("journal.csv", "utf-8", Header + "7,f,zoë,2,99,\\x7b00,1,\"A, B\",;a;b;\n3,t,zoë,1,98,\\x,1,,\n(2 rows)\n")]
    [InlineData("journal.csv", "utf-8", "Saved on Monday\n\n" + Header + "\n,,,\n7,FALSE,zoë,2,99,X'7B00',1,\"A, B\",a;b")]
    [InlineData(
        "EventJournal.txt", "utf-16",
        "Ordering|PersistenceId  |SequenceNr|Timestamp|IsDeleted|Manifest|Payload|Tags|SerializerId\r\n--|--|-|-|-|-|-|-|-\r\n"
        + "       7|zoë            |         2|99|0|A, B    |0x7B00 |;a;b;|1\r\n\r\n(1 rows affected)\r\n")]
    [InlineData(
        "event_journal.tsv", "latin1",
        "ordering\tis_deleted\tpersistence_id\tsequence_nr\tcreated_at\tpayload\tserializer_id\tmanifest\ttags\twriter_uuid\n"
        + "7\t0\tzoë\t2\t99\t7B00\t1\tA, B\t;a;b;\tNULL\n")]
    public void The_files_of_different_tools_give_the_same_event(string name, string encoding, string text)
    {
        var (id, ordering, stored) = Assert.Single(Read(name, text, encoding));
        var (value, time, _, writer) = EventPayload.Decode(stored.Payload)!.Value;

        Assert.Equal(
            "zoë 7 2 99 7B00 1 A, B a+b ",
            $"{SqlValues.TextOf(id)} {ordering} {stored.SequenceNr} {time} {Convert.ToHexString(value.Bytes.Span)} "
            + $"{value.SerializerId} {value.Manifest} {string.Join('+', stored.Tags)} {writer}");
    }

    [Theory]
    [InlineData("0123456789abcdef0123456789abcdef", "A, B")]
    [InlineData("0123456789ABCDEF0123456789abcdef", "A, B")]
    [InlineData("0123456789abcdef0123456789abcdeÿ", "A, B")]
    [InlineData("01234567-89ab-cdef-0123-456789abcdef", "A, B")]
    [InlineData("", "ÿ")]
    public void A_packed_event_keeps_its_writer_and_manifests(string writer, string adapterManifest)
    {
        var payload = new EventPayload(new SerializedValue(1, "A, B", "{}"u8.ToArray()), 99, adapterManifest, writer);
        Assert.Equal(payload.Encode().ToArray(), EventPayload.Decode(payload.EncodePacked())!.Value.Encode().ToArray());
    }

    [Theory]
    [InlineData("1,0,a,1,99,7B,1,,", "has no header")]
    [InlineData(Header + "1,0,a,1,6.39E+17,7B,1,,", "line 2: Column created has '6.39E+17'")]
    [InlineData(Header + "\n1,0,a,1,99,0x7B0,1,,", "line 3: Column message")]
    [InlineData(Header + "1,0,a,1,99,ew==,1,,", "--base64")]
    [InlineData(Header + "1,0,a,1,99,7B,1,A, B,", "10 cells")]
    [InlineData(Header + "1,0,a,1,99,7B", "6 cells")]
    [InlineData(Header + "1,0,,1,99,7B,1,,", "1 to 1024 bytes")]
    [InlineData(Header + "1,0,a,1,99,7B,1,,\n1,0,b,1,99,7B,1,,", "two events with ordering 1")]
    public void A_damaged_file_is_refused_with_the_cause(string text, string words) => Assert.Contains(
        words, Assert.Throws<TransferAbortedException>(() => Read("journal.csv", text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("Ben@x.org", "ben@x.org")]
    [InlineData("ben", "ben ")]
    [InlineData("Zoe", "zoë")]
    public void Ids_that_the_database_may_have_treated_as_one_are_refused_unless_the_user_knows_better(string one, string other)
    {
        var text = $"{Header}1,0,{one},1,99,7B,1,,\n2,0,{other},2,99,7B,1,,\n3,0,{one},3,99,7B,1,,\n";

        var refusal = Assert.Throws<TransferAbortedException>(() => Read("journal.csv", text));

        Assert.Contains($"'{one}' and '{other}'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(3, Read("journal.csv", text, allowsSimilarNames: true).Count);
    }

    [Fact]
    public void Similar_ids_with_the_same_sequence_number_are_two_entities() => Assert.Equal(
        3, Read("journal.csv", $"{Header}1,0,Ben,1,99,7B,1,,\n2,0,ben,1,99,7B,1,,\n3,0,ben,2,99,7B,1,,\n").Count);

    [Fact]
    public void Similar_tags_get_a_warning()
    {
        Read("journal.csv", $"{Header}1,0,a,1,99,7B,1,,Red\n2,0,a,2,99,7B,1,,red;blue\n");

        Assert.StartsWith("warning: 'Red' and 'red'", Assert.Single(_notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(@"CORP\\anna", @"CORP\anna")]
    [InlineData(@"CORP\anna", @"CORP\anna")]
    [InlineData(@"\\host\share", @"\\host\share")]
    [InlineData(@"a\\b\tc", "a\\b\tc")]
    [InlineData(@"""CORP\\anna""", @"""CORP\anna""")]
    [InlineData(@"""a """"b""""""", @"a ""b""")]
    public void An_id_in_a_file_with_tabs_is_read_as_its_tool_wrote_it(string cell, string id) =>
        Assert.Equal(id, IdIn(cell, cells: null));

    [Theory]
    [InlineData(@"CORP\tom", "CORP\tom", @"CORP\tom")]
    [InlineData("\"anna\"", "\"anna\"", "anna")]
    public void A_cell_with_two_meanings_needs_an_option(string cell, string ifEscaped, string ifQuoted)
    {
        var refusal = Assert.Throws<TransferAbortedException>(() => IdIn(cell, cells: null));

        Assert.Contains("--cells", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(ifEscaped, IdIn(cell, CellSyntax.Escaped));
        Assert.Equal(ifQuoted, IdIn(cell, CellSyntax.Quoted));
        Assert.Equal(cell, IdIn(cell, CellSyntax.Plain));
    }

    [Fact]
    public void A_cell_is_not_split_beyond_the_limit_on_tags()
    {
        var tags = string.Join(';', Enumerable.Range(0, 1000));

        Assert.Equal(JournalEvent.MaxTags + 1, SqlValues.Tags(tags, ";").Length);
        A_damaged_file_is_refused_with_the_cause($"{Header}1,0,a,1,99,7B,1,,{tags}", "exceeds 64 tags");
    }

    private string IdIn(string cell, CellSyntax? cells) =>
        SqlValues.TextOf(Assert.Single(Read("journal.tsv", $"{TabHeader}1\t0\t{cell}\t1\t99\t7B\t1\t\t\r\n", cells: cells)).Id);

    private List<ImportedEvent> Read(
        string name, string text, string encoding = "utf-8", CellSyntax? cells = null, bool allowsSimilarNames = false)
    {
        File.WriteAllText(Path.Combine(_folder, name), text, Encoding.GetEncoding(encoding));
        var mapping = new SqlMapping(new Dictionary<string, string> { ["snapshot"] = "", ["journal_metadata"] = "" });
        using var source = new FileSource(_folder, mapping, encoding == "latin1" ? encoding : null)
        {
            Cells = cells,
            AllowsSimilarNames = allowsSimilarNames,
        };
        source.Load(isBase64: false, (_, _) => { });
        _notes.AddRange(source.Notes);
        return [.. source.Events(after: 0)];
    }
}
