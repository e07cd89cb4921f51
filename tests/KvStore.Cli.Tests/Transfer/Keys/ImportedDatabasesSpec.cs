using KvStore.Core.Identity;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>The same name in two databases is two keys.</summary>
public sealed class ImportedDatabasesSpec
{
    private const string Dump = """
        {"db":0,"key":"mode","ttl":-1,"type":"string","value":"live","size":4}
        {"db":1,"key":"mode","ttl":-1,"type":"string","value":"test","size":4}
        """;

    [Theory]
    [InlineData(Dump)]
    [InlineData("DB,key,value\n0,mode,live\n1,mode,test")]
    [InlineData("bucket,db,key,value\n,,mode,live\ndb1,1,mode,test")]
    public void Each_database_goes_into_its_bucket(string file) =>
        Assert.Equal(["default mode=live", "db1 mode=test"], Keys(file, TestImport.Usual));

    [Fact]
    public void The_column_may_have_another_name_or_another_meaning()
    {
        var named = new InputOptions { OwnNames = new Dictionary<Column, string> { [Column.Database] = "database" } };
        Assert.Equal(["db2 a=1"], Keys("database,key,value\n2,a,1", TestImport.Usual with { Reading = named }));
        Assert.Equal(["default a=1"], Keys("db,key,value\nshop,a,1", TestImport.Usual));
        Assert.Equal(
            ["default a=1"],
            Keys("db,key,value\n7,a,1", TestImport.Usual with { Reading = new InputOptions { Ignored = ["db"] } }));
    }

    [Fact]
    public void Only_one_database_at_a_time_goes_into_another_bucket()
    {
        var into = TestImport.Usual with { Into = BucketName.Create("db5") };
        new TestImport(Utf8(Dump), into).AssertMistake("line 2: --into would merge the buckets 'default' and 'db1'");
        new TestImport(Utf8("bucket,key,value\ndb3,k,three\ndb4,k,four"), into)
            .AssertMistake("line 3: --into would merge the buckets 'db3' and 'db4'");
        Assert.Equal(["db5 mode=test"], Keys(Dump, into with { Filter = new KeySelection(["db1"], []) }));
    }

    [Theory]
    [InlineData(",16", "line 2: There is no bucket 'db16'. Create it")]
    [InlineData(",-1", "line 2: The db '-1' must be a database number")]
    [InlineData("default,1", "line 2: The db '1' is the bucket 'db1', and the row names 'default'")]
    public void A_database_without_a_bucket_is_refused(string cells, string mistake) =>
        new TestImport(Utf8($"bucket,db,key,value\n{cells},a,1")).AssertMistake(mistake);

    private static IEnumerable<string> Keys(string file, ImportOptions options) =>
        new TestImport(Utf8(file), options).Entries().Select(entry => $"{entry.Bucket} {Pairs(entry.Rows)}");
}
