domain: meet.example.org
secret-file: first/data/secret
